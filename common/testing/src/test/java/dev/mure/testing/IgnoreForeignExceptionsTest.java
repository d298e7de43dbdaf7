package dev.mure.testing;

import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.awaitility.Awaitility.await;

import org.junit.jupiter.api.Test;

class IgnoreForeignExceptionsTest {

    @Test
    void anExceptionInAnotherThreadDoesNotFailAWait() {
        assertThatNoException().isThrownBy(() -> await().until(() -> {
            Thread.ofPlatform().start(() -> {
                throw new IllegalStateException("thrown on purpose");
            }).join();
            return true;
        }));
    }
}
