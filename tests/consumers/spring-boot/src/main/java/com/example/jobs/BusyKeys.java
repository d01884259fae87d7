package com.example.jobs;

import io.leasehold.LeaseHeldByOtherException;
import org.springframework.http.HttpStatus;
import org.springframework.http.ProblemDetail;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.RestControllerAdvice;

@RestControllerAdvice
class BusyKeys {

    @ExceptionHandler(LeaseHeldByOtherException.class)
    ProblemDetail busy() {
        return ProblemDetail.forStatusAndDetail(HttpStatus.CONFLICT, "Somebody else is working on this. Try again.");
    }
}
