package dev.mure.it.nodes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.ObservedService;
import dev.mure.it.SharedCluster;
import dev.mure.it.Specs;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ManagerNode;
import dev.mure.v1.Consistency;
import dev.mure.v1.ListServicesRequest;
import dev.mure.v1.RolloutState;
import dev.mure.v1.ServiceView;
import dev.mure.v1.Task;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests that killed managers restart with their full state, even if all are killed at the same time. */
@Tag("long")
@Tag("raft")
@Order(SharedCluster.POOLED_ORDER)
class ManagersKilledIT {

    private static final int REPLICAS = 3;

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.pooled();

    @Test
    void recoversWhenAllAreKilledDuringAnUpdate() {
        ClusterHarness cluster = SHARED.get();
        ObservedService bystander = new ObservedService(cluster, "bystander");
        cluster.control().create(Specs.service("bystander", "steered:1", REPLICAS));
        bystander.awaitRunning(1, REPLICAS);
        ObservedService service = new ObservedService(cluster, "updated");
        cluster.control().create(Specs.withDelay(Specs.service("updated", "steered:1", REPLICAS), 2000));
        service.awaitRunning(1, REPLICAS);
        List<Task> before = service.tasks();
        Map<String, SortedSet<Long>> untouched = bystander.processes();

        cluster.control().update("updated", current -> Specs.withImage(current, "steered:2"));
        service.awaitTask("the first new task runs",
                task -> task.getRevision() == 2 && ObservedService.isRunning(task));
        List<ServiceView> specsBefore = specsOnly(cluster.control().services());
        Map<String, SortedSet<Long>> running = cluster.taskProcesses();
        cluster.managers().forEach(manager -> manager.process().kill());

        assertThat(cluster.taskProcesses()).as("tasks running without managers").isEqualTo(running);
        cluster.managers().forEach(manager -> manager.process().start());
        assertThat(specsOnly(cluster.control().services())).isEqualTo(specsBefore);
        service.awaitRollout(RolloutState.ROLLOUT_STATE_COMPLETED);
        service.assertEachSlotReplacedOnce(before, 2);
        assertThat(bystander.processes()).as("processes of an unchanged service").isEqualTo(untouched);
        ObservedService.assertProcessesMatchState(cluster);
        cluster.awaitReady();
    }

    /** It gives the agents, whose hosts may be booting too, a longer grace period. */
    @Test
    void onlyTheFirstLeaderAfterAFullRestartRecordsAColdStart() {
        ClusterHarness cluster = SHARED.get();
        long before = coldStartMillis(cluster);
        cluster.managers().forEach(manager -> manager.process().kill());
        cluster.restore();
        long coldStart = coldStartMillis(cluster);
        assertThat(coldStart).isGreaterThan(before);

        cluster.awaitLeader().process().kill();
        cluster.control().create(Specs.service("after-failover", "redis:3.0.6", 0));
        assertThat(coldStartMillis(cluster)).isEqualTo(coldStart);
    }

    private static long coldStartMillis(ClusterHarness cluster) {
        return cluster.reader().cluster().getCluster().getColdStartClockMillis();
    }

    @Test
    void restartedFollowerCatchesUp() throws Exception {
        ClusterHarness cluster = SHARED.get();
        ManagerNode follower = cluster.follower();
        follower.process().kill();
        List<String> written = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            written.add("missed-" + i);
            cluster.control().create(Specs.service("missed-" + i, "redis:3.0.6", 0));
        }

        follower.process().start();
        await(follower.name() + " has caught up").atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .pollInterval(Duration.ofMillis(100)).ignoreExceptions()
                .untilAsserted(() -> assertThat(servicesAppliedBy(follower)).containsAll(written));
        cluster.awaitReady();
    }

    /** Strips the services down to their desired state, because their progress can change at any time. */
    private static List<ServiceView> specsOnly(List<ServiceView> services) {
        return services.stream()
                .map(service -> ServiceView.newBuilder().setId(service.getId()).setSpec(service.getSpec())
                        .setSpecVersion(service.getSpecVersion()).setRevision(service.getRevision()).build())
                .toList();
    }

    private static List<String> servicesAppliedBy(ManagerNode manager) {
        ListServicesRequest request =
                ListServicesRequest.newBuilder().setConsistency(Consistency.CONSISTENCY_STALE).build();
        return manager.control().withoutRetries().withTimeout(Duration.ofSeconds(5)).control().listServices(request)
                .getServicesList().stream().map(service -> service.getSpec().getName()).toList();
    }
}
