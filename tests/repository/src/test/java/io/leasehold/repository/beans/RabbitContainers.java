package io.leasehold.repository.beans;

import java.time.Duration;
import org.springframework.amqp.rabbit.config.ContainerCustomizer;
import org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

@Configuration
class RabbitContainers {
    @Bean
    ContainerCustomizer<SimpleMessageListenerContainer> finishTheCurrentMessage() {
        return container -> container.setShutdownTimeout(Duration.ofDays(1).toMillis());
    }
}
