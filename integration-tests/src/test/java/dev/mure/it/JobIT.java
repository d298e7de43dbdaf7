package dev.mure.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.lab.LocalCluster;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureCli;
import dev.mure.v1.Task;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The leader is killed while a job runs: all its runs get done, each once, and never more at a time than asked for. */
class JobIT {

    private static final int COMPLETIONS = 5;

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.handedOn();

    @Test
    void getsDoneOnceThoughTheLeaderIsKilled() {
        LocalCluster cluster = SHARED.get();
        MureCli mure = cluster.cli();
        mure.run("service", "create", "--detach", "--name", "import", "--mode", "replicated-job", "--replicas",
                String.valueOf(COMPLETIONS), "--max-concurrent", "2", "ending:1").succeeded();
        ObservedService job = new ObservedService(cluster, "import");
        Set<String> ended = new HashSet<>();

        endNext(job, ended);
        ManagerNode leader = cluster.awaitLeader();
        leader.process().kill();
        while (ended.size() < COMPLETIONS) {
            endNext(job, ended);
        }
        job.awaitCompleted(COMPLETIONS);

        assertThat(job.tasks()).extracting(Task::getId).containsExactlyInAnyOrderElementsOf(ended);
        assertThat(mure.run("service", "ls").succeeded()).contains("replicated job   0/2 (5/5 completed)");
        leader.process().start();
        cluster.awaitComplete();
        assertThat(job.tasks()).hasSize(COMPLETIONS);
    }

    private static void endNext(ObservedService job, Set<String> ended) {
        Task next = job.awaitTask("another run of the job",
                task -> ObservedService.runs(task) && !ended.contains(task.getId()));
        assertThat(job.running(1)).hasSizeLessThanOrEqualTo(2);
        job.cluster().steering().end(next.getId(), 0);
        ended.add(next.getId());
    }
}
