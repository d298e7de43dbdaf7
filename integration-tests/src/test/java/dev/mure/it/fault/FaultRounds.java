package dev.mure.it.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.ObservedService;
import dev.mure.it.Specs;
import dev.mure.lab.LocalCluster;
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
import java.util.SortedSet;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Faults one after the other on a cluster that is in use: a service is rolled while the fault is there, another is left alone, and clients
 * read and write. After each fault everything is as it would have been without it, and every node answers on published ports.
 */
final class FaultRounds {

    private static final int REPLICAS = 3;
    private static final AtomicInteger ROUNDS = new AtomicInteger();
    private static final String OLD = "steered:1";
    private static final String NEW = "steered:2";
    private static final Duration LOOK = Duration.ofMillis(50);
    private static final Duration LIMIT = Duration.ofSeconds(5);
    private static final Consistency STALE = Consistency.CONSISTENCY_STALE;

    private final LocalCluster cluster;
    private final Network network;

    /** On a cluster of three managers and at least one agent. */
    FaultRounds(LocalCluster cluster, Network network) {
        this.cluster = cluster;
        this.network = network;
    }

    /** One fault in the middle of a rollout. Returns how many calls of clients were checked. */
    int live(ManagerFault fault) {
        return live(fault.name().toLowerCase(Locale.ROOT).replace('_', '-'), () -> fault.strike(cluster, network));
    }

    /** The same with whatever else an operator may do. */
    int live(String name, Runnable event) {
        String id = name + "-" + ROUNDS.incrementAndGet();
        ObservedService bystander = running("bystander-of-" + id);
        ObservedService service = running(id);
        Optional<PublishedService> answering = network instanceof Network.Loopback
                ? Optional.empty()
                : Optional.of(PublishedService.start(cluster, network, "answering-in-" + id));
        List<Task> before = service.tasks();
        Map<String, SortedSet<Long>> untouched = bystander.processes();
        int checked;
        try (RegisterClients clients = RegisterClients.start(cluster, id)) {
            cluster.control().update(service.name(), current -> Specs.withImage(current, NEW));
            strike(event);
            service.awaitRollout(RolloutState.ROLLOUT_STATE_COMPLETED);
            cluster.awaitComplete();
            checked = clients.assertLinearizable();
        }
        service.assertEachSlotReplacedOnce(before, 2);
        assertThat(bystander.processes()).as("processes of a service that nobody touched").isEqualTo(untouched);
        ObservedService.assertMachineMatchesState(cluster);
        answering.ifPresent(PublishedService::assertAnswersAsTheStateSays);
        assertManagersAgree();
        cluster.control().remove(service.name());
        cluster.control().remove(bystander.name());
        answering.ifPresent(PublishedService::remove);
        return checked;
    }

    /** A fault that could not be ended must not hurt the next round too. */
    private void strike(Runnable event) {
        try {
            event.run();
        } finally {
            network.heal();
        }
    }

    private ObservedService running(String name) {
        ObservedService service = new ObservedService(cluster, name);
        cluster.control().create(Specs.withDelay(Specs.service(name, OLD, REPLICAS), 1000));
        service.awaitRunning(1, REPLICAS);
        return service;
    }

    /**
     * What a manager has applied: the digest of all of it, and what says where a difference is. They were read one after the other and belong
     * together if they say the same index.
     */
    private record Applied(GetClusterResponse cluster, ListServicesResponse services, ListTasksResponse tasks,
            ListNodesResponse nodes) {

        static Applied by(ManagerNode manager) {
            ControlGrpc.ControlBlockingStub control = manager.control().withoutRetries().withTimeout(LIMIT).control();
            return new Applied(
                    control.getCluster(
                            GetClusterRequest.newBuilder().setConsistency(STALE).setStateDigest(true).build()),
                    control.listServices(ListServicesRequest.newBuilder().setConsistency(STALE).build()),
                    control.listTasks(ListTasksRequest.newBuilder().setConsistency(STALE).build()),
                    control.listNodes(ListNodesRequest.newBuilder().setConsistency(STALE).build()));
        }

        List<Long> indexes() {
            return List.of(cluster.getIndex(), services.getIndex(), tasks.getIndex(), nodes.getIndex());
        }

        /** Without the state of nodes: whether another manager can be reached each sees for itself, and the digest covers the rest. */
        List<Object> contents() {
            return List.of(services.getServicesList(), tasks.getTasksList(),
                    nodes.getNodesList().stream().map(view -> view.getNode().toBuilder().clearState().build()).toList(),
                    cluster.getStateDigest());
        }
    }

    /** At the same index there is nothing to wait for: a difference would stay. */
    private void assertManagersAgree() {
        Map<String, Applied> all = await("all managers are at the same index").atMost(LocalCluster.SETTLE_LIMIT)
                .pollDelay(Duration.ZERO).pollInterval(LOOK)
                .ignoreExceptionsMatching(failure -> failure.getCause() instanceof IOException)
                .until(this::applied, FaultRounds::isOfOneIndex);
        Applied first = all.values().iterator().next();
        assertThat(all).allSatisfy(
                (manager, applied) -> assertThat(applied.contents()).as("state of %s", manager)
                        .isEqualTo(first.contents()));
    }

    private Map<String, Applied> applied() {
        Map<String, Applied> all = new LinkedHashMap<>();
        for (ManagerNode manager : cluster.managers()) {
            all.put(manager.name(), Applied.by(manager));
        }
        return all;
    }

    private static boolean isOfOneIndex(Map<String, Applied> all) {
        return all.values().stream().flatMap(applied -> applied.indexes().stream()).distinct().count() == 1;
    }
}
