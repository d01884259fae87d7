package io.leasehold.repository.beans;

import io.leasehold.spring.LeaderOnly;
import org.springframework.context.SmartLifecycle;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.stereotype.Component;

/** Runs a listener on the leader, as the page on message listeners shows. */
@Component
@LeaderOnly("payments")
record PaymentsOnTheLeader(KafkaListenerEndpointRegistry listeners) implements SmartLifecycle {
    @Override
    public void start() {
        container().start();
    }

    @Override
    public void stop(Runnable whenStopped) {
        container().stop(whenStopped); // calls back when the last message is done
    }

    @Override
    public void stop() {
        container().stop();
    }

    @Override
    public boolean isRunning() {
        return container().isRunning();
    }

    @Override
    public boolean isAutoStartup() {
        return false;
    }

    private SmartLifecycle container() {
        return listeners.getListenerContainer("payments"); // does not exist yet when this bean is created
    }
}
