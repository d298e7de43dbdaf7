package dev.mure.it.services;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.ObservedService;
import dev.mure.it.SharedCluster;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureCli;
import dev.mure.lab.RunningCli;
import dev.mure.v1.Task;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests that a job reaches all its completions despite disruptions, runs each exactly once, and never exceeds its
 * concurrency limit.
 */
@Tag("long")
@Tag("services")
@Order(SharedCluster.POOLED_ORDER)
class JobIT {

    private static final int COMPLETIONS = 5;

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.pooled();

    @Test
    void completesEachRunOnceDespiteALeaderFailure() {
        ClusterHarness cluster = SHARED.get();
        MureCli mure = cluster.cli();
        mure.run("service", "create", "--detach", "--name", "import", "--mode", "replicated-job", "--replicas",
                String.valueOf(COMPLETIONS), "--max-concurrent", "2", "ending:1").succeeded();
        ObservedService job = new ObservedService(cluster, "import");
        Set<String> completed = new HashSet<>();

        completeNextTask(job, completed);
        ManagerNode leader = cluster.awaitLeader();
        leader.process().kill();
        while (completed.size() < COMPLETIONS) {
            completeNextTask(job, completed);
        }
        job.awaitCompleted(COMPLETIONS);

        assertThat(job.tasks()).extracting(Task::getId).containsExactlyInAnyOrderElementsOf(completed);
        assertThat(mure.run("service", "ls").succeeded()).contains("replicated job   0/2 (5/5 completed)");
        leader.process().start();
        cluster.awaitReady();
        assertThat(job.tasks()).hasSize(COMPLETIONS);
    }

    @Test
    void finishesOnADrainedNodeAndIsNotRerunByAPlacementChange() {
        ClusterHarness cluster = SHARED.get();
        MureCli mure = cluster.cli();
        mure.run("service", "create", "--detach", "--name", "migrate", "--mode", "replicated-job",
                "--restart-condition", "none", "ending:1").succeeded();
        ObservedService job = new ObservedService(cluster, "migrate");
        Task task = job.awaitTask("the job runs", ObservedService::isRunning);
        String node = task.getNodeId();
        try {
            assertThat(mure.run("node", "update", "--availability", "drain", "--plan", node).succeeded())
                    .containsPattern("migrate.1 +finish there first: it is a running job");
            RunningCli drain = mure.start("node", "update", "--availability", "drain", "--wait", node);
            await("the drain names the job").atMost(ClusterHarness.CONVERGENCE_TIMEOUT).untilAsserted(() -> assertThat(
                    drain.output()).contains("migrate.1: is a running job: the drain waits for it to finish"));
            cluster.taskControl().exit(task.getId(), 0);
            drain.await(ClusterHarness.CONVERGENCE_TIMEOUT).succeeded();
        } finally {
            mure.run("node", "update", "--availability", "active", node).succeeded();
        }

        assertThat(mure.run("service", "update", "--constraint-add", "node.id!=" + node, "migrate").succeeded())
                .contains("1 out of 1 complete");
        assertThat(job.tasks()).extracting(Task::getId).containsExactly(task.getId());
        mure.run("service", "update", "--detach", "--force", "migrate").succeeded();
        assertThat(job.awaitTask("another run", ObservedService::isRunning).getNodeId()).isNotEqualTo(node);
    }

    private static void completeNextTask(ObservedService job, Set<String> completed) {
        Task next = job.awaitTask("another run of the job",
                task -> ObservedService.isRunning(task) && !completed.contains(task.getId()));
        assertThat(job.runningTasks(1)).hasSizeLessThanOrEqualTo(2);
        job.cluster().taskControl().exit(next.getId(), 0);
        completed.add(next.getId());
    }
}
