package io.leasehold.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseUnavailableException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AccessDenialTest {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "AccessDenied",
                "AccessDeniedException",
                "ExpiredToken",
                "ExpiredTokenException",
                "InvalidAccessKeyId",
                "InvalidSignatureException",
                "MissingAuthenticationTokenException",
                "SignatureDoesNotMatch",
                "UnrecognizedClientException"
            })
    void amazonsRefusalOfTheCredentialsIsADenial(String code) {
        assertThat(AccessDenial.isCauseOf(answer(code))).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"ThrottlingException", "InternalServerError", "ResourceNotFoundException"})
    void anotherErrorIsNone(String code) {
        assertThat(AccessDenial.isCauseOf(answer(code))).isFalse();
    }

    private static LeaseUnavailableException answer(String code) {
        return new LeaseUnavailableException("the read of 'orders': " + code + " (status 400, request 7)");
    }
}
