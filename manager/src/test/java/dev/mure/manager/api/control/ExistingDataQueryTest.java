package dev.mure.manager.api.control;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.AgentResponse;
import dev.mure.v1.RollBackStackResponse;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;

class ExistingDataQueryTest {

    @Test
    void aDryRunLeavesTheCarriersToOtherRequests() throws Exception {
        CompletableFuture<Thread> deciding = new CompletableFuture<>();
        Decision<RollBackStackResponse> rollback = (_, _) -> {
            deciding.complete(Thread.currentThread());
            return DecisionResult.unchanged(RollBackStackResponse.getDefaultInstance());
        };
        ExistingDataQuery query =
                new ExistingDataQuery((_, _, _) -> AgentResponse.getDefaultInstance(), ClusterState::empty);

        try (ExecutorService requests = Executors.newVirtualThreadPerTaskExecutor()) {
            var _ = requests.submit(() -> query.forRollback(rollback, "shop", 0)).get();
        }

        assertThat(deciding).isCompletedWithValueMatching(thread -> !thread.isVirtual());
    }
}
