package dev.mure.manager.api.common;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

class StreamThreadTest {

    @Test
    void responseThatOutlivesTheServerEndsQuietly() {
        assertThatCode(StreamThread.ignoringServerShutdown(() -> {
            throw new RejectedExecutionException("event executor terminated");
        })::run).doesNotThrowAnyException();
    }

    @Test
    void propagatesOtherExceptions() {
        assertThatThrownBy(StreamThread.ignoringServerShutdown(() -> {
            throw new IllegalStateException("a mistake");
        })::run).hasMessage("a mistake");
    }
}
