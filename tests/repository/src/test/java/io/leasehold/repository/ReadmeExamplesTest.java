package io.leasehold.repository;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Pastes the README's two examples into programs that add nothing but imports of whole packages, and runs them. */
@Timeout(180)
class ReadmeExamplesTest {

    @TempDir
    Path directory;

    @Test
    void theJobRunsUnderItsLease() throws Exception {
        String job = block("class ReportJob")
                .replace("0 0 5 * * *", "* * * * * *")
                .replace("/* write the report */", "System.out.println(\"holding \" + CurrentLease.fence().key());");
        String source = """
                package com.example;
                import io.leasehold.spring.*;
                import org.springframework.boot.*;
                import org.springframework.boot.autoconfigure.*;
                import org.springframework.scheduling.annotation.*;
                import org.springframework.stereotype.*;
                """ + job;
        String tutorial = ManualTable.page("start/spring-boot.md");
        run(new ShownCode(tutorial, "com.example.Application", source, Optional.of("holding nightly-report")));
    }

    @Test
    void theWriterAppendsEachOrder() throws Exception {
        String writer = block("FencingGate.file").replace("redis://localhost:6379", "local:orders");
        run(ShownCode.body(
                ManualTable.page("start/plain-java.md"),
                "",
                "java.nio.file.*, java.time.*, io.leasehold.*, io.leasehold.fencing.*",
                "Path data = Path.of(\".\"); for (String order : new String[] {\"a\", \"b\"}) {\n" + writer + "}"));
        assertThat(directory.resolve("orders.log")).hasContent("ab");
    }

    private static String block(String text) throws IOException {
        return PageCode.blocksIn(Files.readString(Path.of("../../README.md"))).stream()
                .filter(block -> block.contains(text))
                .findFirst()
                .orElseThrow();
    }

    private void run(ShownCode code) throws Exception {
        assertThat(code.errors(directory)).isEmpty();
        code.run(directory);
    }
}
