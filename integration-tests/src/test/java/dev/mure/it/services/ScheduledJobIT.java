package dev.mure.it.services;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.Timestamp;
import dev.mure.it.ObservedService;
import dev.mure.it.SharedCluster;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureCli;
import dev.mure.v1.ScheduledRun;
import dev.mure.v1.Task;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests that the leader's real clock starts a scheduled job, and that the next leader does not start it again. */
@Tag("long")
@Tag("services")
@Order(SharedCluster.POOLED_ORDER)
class ScheduledJobIT {

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.pooled();

    @Test
    void startsADueTimeOnceDespiteALeaderFailure() {
        ClusterHarness cluster = SHARED.get();
        MureCli mure = cluster.cli();
        assertThat(mure.run("service", "create", "--name", "report", "--schedule", "* * * * *", "ending:1").succeeded())
                .contains("next run");
        ObservedService job = new ObservedService(cluster, "report");
        await("the next minute begins").atMost(ClusterHarness.CONVERGENCE_TIMEOUT.plusMinutes(1))
                .until(() -> !job.tasks().isEmpty());
        Task first = job.awaitTask("the job runs", ObservedService::isRunning);

        ManagerNode leader = cluster.awaitLeader();
        leader.process().kill();
        cluster.taskControl().exit(first.getId(), 0);

        await("the next leader records the result").atMost(ClusterHarness.CONVERGENCE_TIMEOUT).untilAsserted(
                () -> assertThat(mure.run("service", "ps", "report").succeeded()).containsPattern("\n1 .* Succeeded"));
        assertThat(job.tasks()).filteredOn(task -> task.getScheduledRun() == 1).extracting(Task::getId)
                .containsExactly(first.getId());
        assertThat(dueTimes(cluster)).isNotEmpty().doesNotHaveDuplicates();
        leader.process().start();
        cluster.awaitReady();
    }

    private static List<Timestamp> dueTimes(ClusterHarness cluster) {
        return cluster.control().service("report").getScheduleStatus().getRunsList().stream()
                .map(ScheduledRun::getDue).toList();
    }
}
