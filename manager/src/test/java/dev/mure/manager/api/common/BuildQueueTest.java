package dev.mure.manager.api.common;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Context;
import java.io.IOException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;

class BuildQueueTest {

    private final BuildQueue queue = new BuildQueue(1);

    @Test
    void aBuilderOccupiesNoCarrierOfTheVirtualThreads() throws Exception {
        try (ExecutorService handlers = Executors.newVirtualThreadPerTaskExecutor()) {
            assertThat(handlers.submit(() -> queue.inTurn(Thread::currentThread)).get().isVirtual()).isFalse();
        }
    }

    @Test
    void aBuilderRunsInTheContextOfItsCall() throws Exception {
        Context.Key<String> caller = Context.key("caller");
        String seen = Context.current().withValue(caller, "admin").call(() -> queue.inTurn(caller::get));
        assertThat(seen).isEqualTo("admin");
    }

    @Test
    void aBuildersFailureReachesItsCaller() {
        IOException failure = new IOException("broken");
        assertThatThrownBy(() -> queue.inTurn(() -> {
            throw failure;
        })).isSameAs(failure);
    }
}
