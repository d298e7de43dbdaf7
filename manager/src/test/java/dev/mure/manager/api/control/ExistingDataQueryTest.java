package dev.mure.manager.api.control;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.docker.StackLabel;
import dev.mure.manager.operations.NextState;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.AgentResponse;
import dev.mure.v1.Mount;
import dev.mure.v1.Mutation;
import dev.mure.v1.Revision;
import dev.mure.v1.RollBackStackResponse;
import dev.mure.v1.StackRollout;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests when and where a stack's rollback is tried before its decision. */
class ExistingDataQueryTest {

    enum BindMount {
        NOWHERE, IN_AN_EARLIER_REVISION, IN_A_PRUNED_SERVICE, IN_A_SERVICE_PRUNED_EARLIER
    }

    private static ClusterState stackWith(BindMount place) {
        Mount bind = Mount.newBuilder().setType(Mount.Type.BIND).setSource("/srv/db").setTarget("/data").build();
        StackRollout.Builder pruning = StackRollout.newBuilder();
        pruning.addStepsBuilder().getBeforeBuilder().getSpecBuilder().getTaskBuilder().getContainerBuilder()
                .addMounts(bind);
        Revision.Builder earlier = Revision.newBuilder().setServiceId("db").setNumber(1);
        Mutation.Builder stack = Mutation.newBuilder();
        stack.getPutObjectBuilder().setId("shop").setName("shop").getStackBuilder();
        switch (place) {
            case NOWHERE -> {}
            case IN_AN_EARLIER_REVISION -> earlier.getTaskBuilder().getContainerBuilder().addMounts(bind);
            case IN_A_PRUNED_SERVICE -> stack.getPutObjectBuilder().getStackBuilder().setRollout(pruning);
            case IN_A_SERVICE_PRUNED_EARLIER -> stack.getPutObjectBuilder().getStackBuilder().setPrevious(pruning);
        }
        Mutation.Builder service = Mutation.newBuilder();
        service.getPutServiceBuilder().setId("db").setName("shop_db").setRevision(2)
                .addAllLabels(StackLabel.withStack(List.of(), "shop"));
        return NextState.of(ClusterState.empty(), List.of(Mutation.newBuilder().setPutRevision(earlier).build(),
                Mutation.newBuilder().setPutRevision(Revision.newBuilder().setServiceId("db").setNumber(2)).build(),
                service.build(), stack.build()), 0);
    }

    @ParameterizedTest
    @EnumSource
    void onlyABindMountNeedsADryRunWhichLeavesTheCarriersToOtherRequests(BindMount place) throws Exception {
        List<Thread> dryRuns = new CopyOnWriteArrayList<>();
        Decision<RollBackStackResponse> rollback = (_, _) -> {
            dryRuns.add(Thread.currentThread());
            return DecisionResult.unchanged(RollBackStackResponse.getDefaultInstance());
        };
        ExistingDataQuery query =
                new ExistingDataQuery((_, _, _) -> AgentResponse.getDefaultInstance(), () -> stackWith(place));

        try (ExecutorService requests = Executors.newVirtualThreadPerTaskExecutor()) {
            var _ = requests.submit(() -> query.forRollback(rollback, "shop", 0)).get();
        }

        assertThat(dryRuns).hasSize(place == BindMount.NOWHERE ? 0 : 1).noneMatch(Thread::isVirtual);
    }
}
