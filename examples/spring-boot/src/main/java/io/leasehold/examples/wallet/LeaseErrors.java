package io.leasehold.examples.wallet;

import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseLostException;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.StaleTokenException;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.http.HttpStatus;
import org.springframework.http.ProblemDetail;
import org.springframework.orm.jpa.JpaSystemException;
import org.springframework.transaction.TransactionException;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.RestControllerAdvice;
import org.springframework.web.client.RestClientException;

/** Tells the client to try again. The exceptions' messages name hosts, so they stay out of the answer. */
@RestControllerAdvice
class LeaseErrors {

    @ExceptionHandler(LeaseHeldByOtherException.class)
    ProblemDetail busy() {
        return ProblemDetail.forStatusAndDetail(HttpStatus.CONFLICT, "This is busy. Try again.");
    }

    @ExceptionHandler({
        LeaseUnavailableException.class,
        LeaseOutcomeUnknownException.class,
        LeaseLostException.class,
        StaleTokenException.class,
        DataAccessResourceFailureException.class,
        JpaSystemException.class,
        TransactionException.class,
        RestClientException.class
    })
    ProblemDetail unavailable() {
        return ProblemDetail.forStatusAndDetail(HttpStatus.SERVICE_UNAVAILABLE, "Try again later.");
    }
}
