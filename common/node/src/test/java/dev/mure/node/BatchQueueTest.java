package dev.mure.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class BatchQueueTest {

    private static final Duration NEVER = Duration.ofDays(1);

    @Test
    void onlyTheFirstItemTheLastAndAFullBatchSkipTheInterval() throws Exception {
        BatchQueue<String> queue = new BatchQueue<>(10, NEVER);
        assertThat(queue.add("first", 1)).isTrue();
        assertThat(queue.take()).contains(List.of("first"));

        Thread.ofVirtual().start(() -> {
            queue.add("a", 5);
            queue.add("b", 5);
        });
        assertThat(queue.take()).contains(List.of("a", "b"));

        queue.add("last", 1);
        queue.close();
        assertThat(queue.take()).contains(List.of("last"));
        assertThat(queue.take()).isEmpty();
    }

    @Test
    void aPartialBatchIsReadyAfterTheInterval() throws Exception {
        BatchQueue<String> queue = new BatchQueue<>(10, Duration.ofMillis(1));
        for (String item : List.of("a", "b")) {
            assertThat(queue.await(Duration.ZERO)).isFalse();
            queue.add(item, 1);
            assertThat(queue.await(NEVER)).isTrue();
            assertThat(queue.take()).contains(List.of(item));
        }
    }

    @Test
    void aFullBatchPausesTheProducer() throws Exception {
        BatchQueue<Integer> queue = new BatchQueue<>(2, NEVER);
        Thread.ofVirtual().start(() -> {
            try {
                for (int i = 0; i < 100; i++) {
                    if (!queue.add(i, 2)) {
                        queue.awaitCapacity();
                    }
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
        for (int i = 0; i < 100; i++) {
            assertThat(queue.take()).contains(List.of(i));
        }
    }
}
