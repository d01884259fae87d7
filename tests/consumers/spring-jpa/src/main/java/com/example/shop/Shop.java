package com.example.shop;

import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.security.config.annotation.method.configuration.EnableMethodSecurity;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.web.SecurityFilterChain;

@SpringBootApplication
@EnableMethodSecurity
class Shop {

    @Bean
    SecurityFilterChain withoutLogin(HttpSecurity http) throws Exception {
        return http.csrf(csrf -> csrf.disable()).build();
    }
}
