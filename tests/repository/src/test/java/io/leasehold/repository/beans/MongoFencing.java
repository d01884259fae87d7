package io.leasehold.repository.beans;

import io.leasehold.spring.FencedMongoTransactions;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.transaction.annotation.EnableTransactionManagement;

/** Declares the transaction manager that the page on MongoDB shows. */
@Configuration
@EnableTransactionManagement
class MongoFencing {
    @Bean(defaultCandidate = false)
    FencedMongoTransactions mongoTransactions(MongoDatabaseFactory factory) {
        return new FencedMongoTransactions(factory);
    }
}
