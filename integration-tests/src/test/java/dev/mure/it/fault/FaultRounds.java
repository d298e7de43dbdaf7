package dev.mure.it.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.ObservedService;
import dev.mure.it.Specs;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.Network;
import dev.mure.v1.Consistency;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.GetClusterRequest;
import dev.mure.v1.GetClusterResponse;
import dev.mure.v1.ListNodesRequest;
import dev.mure.v1.ListNodesResponse;
import dev.mure.v1.ListServicesRequest;
import dev.mure.v1.ListServicesResponse;
import dev.mure.v1.ListTasksRequest;
import dev.mure.v1.ListTasksResponse;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Task;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.SortedSet;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Injects faults one at a time into a cluster under load: one service is updated during the fault, another is left
 * alone, and clients read and write. After each fault, checks that the outcome is the same as without the fault, and
 * that every node responds on published ports.
 */
final class FaultRounds {

    private static final int REPLICAS = 3;
    private static final AtomicInteger ROUNDS = new AtomicInteger();
    private static final String OLD_IMAGE = "steered:1";
    private static final String NEW_IMAGE = "steered:2";
    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final Consistency STALE = Consistency.CONSISTENCY_STALE;

    private final ClusterHarness cluster;
    private final Network network;
    private final RegisterClients.Workload workload;
    private final Random seeds = new Random(Long.getLong("mure.seed", 1));

    /** The cluster must have three managers and at least one agent. */
    FaultRounds(ClusterHarness cluster, Network network) {
        this(cluster, network, RegisterClients.Workload.ALL);
    }

    FaultRounds(ClusterHarness cluster, Network network, RegisterClients.Workload workload) {
        this.workload = workload;
        this.cluster = cluster;
        this.network = network;
    }

    /** Runs one round, which injects the fault during a rollout. Returns the number of client calls checked. */
    int run(ManagerFault fault) {
        return run(fault.name().toLowerCase(Locale.ROOT).replace('_', '-'), () -> fault.inject(cluster, network));
    }

    /** Runs one round with an arbitrary disruption, such as an operator's action. */
    int run(String name, Runnable disruption) {
        String id = name + "-" + ROUNDS.incrementAndGet();
        // Not from the id, which depends on the rounds of other tests.
        long seed = seeds.nextLong() + name.hashCode();
        if (network instanceof Network.Loopback) {
            return run(id, seed, disruption, Optional.empty());
        }
        // Also removed after a failure, because the next round needs its port.
        try (PublishedService published = PublishedService.start(cluster, network, "answering-in-" + id)) {
            return run(id, seed, disruption, Optional.of(published));
        }
    }

    private int run(String id, long seed, Runnable disruption, Optional<PublishedService> published) {
        ObservedService bystander = startService("bystander-of-" + id);
        ObservedService service = startService(id);
        List<Task> before = service.tasks();
        Map<String, SortedSet<Long>> bystanderProcesses = bystander.processes();
        int checkedCalls;
        try (RegisterClients clients = RegisterClients.start(cluster, id, seed, workload)) {
            cluster.control().update(service.name(), current -> Specs.withImage(current, NEW_IMAGE));
            inject(disruption);
            service.awaitRollout(RolloutState.ROLLOUT_STATE_COMPLETED);
            cluster.awaitReady();
            checkedCalls = clients.assertLinearizable();
        }
        service.assertEachSlotReplacedOnce(before, 2);
        assertThat(bystander.processes()).as("processes of an unchanged service").isEqualTo(bystanderProcesses);
        ObservedService.assertProcessesMatchState(cluster);
        published.ifPresent(PublishedService::assertResponsesMatchState);
        assertManagersAgree();
        for (ManagerNode manager : cluster.managers()) {
            assertThat(manager.process().log()).as("no fault of a round loses history")
                    .doesNotContain("History was lost");
        }
        cluster.control().remove(service.name());
        cluster.control().remove(bystander.name());
        return checkedCalls;
    }

    /** Always heals the network, so that a fault that fails halfway does not affect the next round. */
    private void inject(Runnable disruption) {
        try {
            disruption.run();
        } finally {
            network.heal();
        }
    }

    private ObservedService startService(String name) {
        ObservedService service = new ObservedService(cluster, name);
        cluster.control().create(Specs.withDelay(Specs.service(name, OLD_IMAGE, REPLICAS), 1000));
        service.awaitRunning(1, REPLICAS);
        return service;
    }

    /**
     * The state that a manager has applied: a digest of all of it, and listings that help to locate a difference. The
     * responses are read sequentially, and are consistent only if they have the same index.
     */
    private record AppliedState(GetClusterResponse cluster, ListServicesResponse services, ListTasksResponse tasks,
            ListNodesResponse nodes) {

        static AppliedState readFrom(ManagerNode manager) {
            ControlGrpc.ControlBlockingStub control = manager.control().withoutRetries().withTimeout(TIMEOUT).control();
            return new AppliedState(
                    control.getCluster(
                            GetClusterRequest.newBuilder().setConsistency(STALE).setStateDigest(true).build()),
                    control.listServices(ListServicesRequest.newBuilder().setConsistency(STALE).build()),
                    control.listTasks(ListTasksRequest.newBuilder().setConsistency(STALE).build()),
                    control.listNodes(ListNodesRequest.newBuilder().setConsistency(STALE).build()));
        }

        List<Long> indexes() {
            return List.of(cluster.getIndex(), services.getIndex(), tasks.getIndex(), nodes.getIndex());
        }

        /**
         * Returns the parts to compare. Node states are excluded, because each manager determines the reachability of
         * the others locally; the digest covers the rest.
         */
        List<Object> contents() {
            return List.of(services.getServicesList(), tasks.getTasksList(),
                    nodes.getNodesList().stream().map(view -> view.getNode().toBuilder().clearState().build()).toList(),
                    cluster.getStateDigest());
        }
    }

    /** Waits only for equal indexes, not for equal contents: a difference at the same index would be permanent. */
    private void assertManagersAgree() {
        Map<String, AppliedState> states =
                await("all managers are at the same index").atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                        .pollDelay(Duration.ZERO).pollInterval(POLL_INTERVAL)
                        .ignoreExceptionsMatching(failure -> failure.getCause() instanceof IOException)
                        .until(this::readStates, FaultRounds::haveSameIndex);
        AppliedState first = states.values().iterator().next();
        assertThat(states).allSatisfy(
                (manager, state) -> assertThat(state.contents()).as("state of %s", manager)
                        .isEqualTo(first.contents()));
    }

    private Map<String, AppliedState> readStates() {
        Map<String, AppliedState> states = new LinkedHashMap<>();
        for (ManagerNode manager : cluster.managers()) {
            states.put(manager.name(), AppliedState.readFrom(manager));
        }
        return states;
    }

    private static boolean haveSameIndex(Map<String, AppliedState> states) {
        return states.values().stream().flatMap(state -> state.indexes().stream()).distinct().count() == 1;
    }
}
