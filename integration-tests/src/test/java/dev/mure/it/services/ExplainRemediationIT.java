package dev.mure.it.services;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.ObservedService;
import dev.mure.it.SharedCluster;
import dev.mure.it.cluster.CommandWaits;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.MureCli;
import dev.mure.v1.Task;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Runs the commands that {@code mure explain} suggests, verbatim and in the state that they are meant for, and checks
 * that they fix the problem.
 */
@Tag("long")
@Tag("services")
@Order(SharedCluster.POOLED_ORDER)
class ExplainRemediationIT {

    private static final String CREATE = "mure service create --detach --restart-delay 0s --update-monitor 1s ";
    private static final String UPDATE = "mure service update --detach ";

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.pooled();

    private final ClusterHarness cluster = SHARED.get();
    private final MureCli mure = cluster.cli();

    /**
     * A problem that {@code mure explain} must diagnose.
     *
     * @param subject the object to explain
     * @param cause the expected cause
     * @param placeholder the placeholder in the suggested command that the user must fill in
     * @param replacement the value for the placeholder
     */
    private record Problem(String subject, String cause, String placeholder, String replacement) {

        static Problem of(String subject, String cause) {
            return new Problem(subject, cause, "NOTHING", "");
        }
    }

    /** Runs shell commands, each of which must succeed. */
    private void runCommands(String... lines) {
        for (String line : lines) {
            mure.type(line).succeeded();
        }
    }

    private void followAdvice(Problem problem) {
        String format = "{{.Cause}}|{{.Command}}";
        String prefix = problem.cause() + '|';
        String command = CommandWaits.awaiting(problem.cause())
                .until(() -> mure.run("explain", "--format", format, problem.subject()).succeeded(),
                        output -> output.lines().anyMatch(line -> line.startsWith(prefix)))
                .lines()
                .filter(line -> line.startsWith(prefix))
                .findFirst()
                .orElseThrow()
                .substring(prefix.length());
        // Detach, because the test need not wait for the update to finish.
        runCommands(command.replace(problem.placeholder(), problem.replacement()).replace("mure service update",
                UPDATE.strip()));
    }

    /** Makes a running task of the service exit, other than the excluded one, and returns its id. */
    private String exitTask(String service, String excludedTaskId, int exitCode) {
        Task task = new ObservedService(cluster, service).awaitTask("it runs",
                running -> ObservedService.isRunning(running) && !running.getId().equals(excludedTaskId));
        cluster.taskControl().exit(task.getId(), exitCode);
        return task.getId();
    }

    private void assertResolvedAndCleanUp() {
        CommandWaits.awaiting("no problems remain")
                .untilAsserted(() -> assertThat(mure.run("explain").succeeded()).isEqualTo("no problems found\n"));
        runCommands("mure service rm $(mure service ls -q)");
    }

    @Test
    void adviceFixesTasksThatDoNotRun() {
        String node = cluster.agents().getLast().name();
        runCommands(CREATE + "--name image redis:9",
                CREATE + "--name program --entrypoint no-such-program redis:3.0.6",
                CREATE + "--name crash redis:bad",
                CREATE + "--name once --restart-max-attempts 1 ending:1",
                CREATE + "--name picky --constraint node.labels.disk==ssd redis:3.0.6",
                CREATE + "--name held --replicas 3 --publish mode=host,published=18080,target=80 redis:3.0.6",
                "mure service create --detach --restart-delay 20s --name job --restart-condition any ending:1",
                "mure node update --availability pause " + node,
                CREATE + "--name away --constraint node.hostname==" + node + " redis:3.0.6");
        String first = exitTask("once", "", 1);
        String _ = exitTask("once", first, 1);

        followAdvice(new Problem("image", "image-missing", "IMAGE", "redis:3.0.6"));
        followAdvice(new Problem("program", "command-missing", "COMMAND", "'sleep 100000'"));
        followAdvice(new Problem("crash", "program-ended", "IMAGE", "redis:3.0.6"));
        followAdvice(Problem.of("picky", "constraint-not-met"));
        followAdvice(Problem.of("away", "nodes-not-in-use"));
        // This problem is visible only during the restart delay.
        String _ = exitTask("job", "", 0);
        followAdvice(Problem.of("job", "program-ended"));
        new ObservedService(cluster, "held").awaitRunning(1, 3);
        runCommands(CREATE + "--name late --publish mode=host,published=18080,target=80 redis:3.0.6");
        followAdvice(Problem.of("late", "port-taken"));
        followAdvice(Problem.of("once", "not-restarted"));

        assertResolvedAndCleanUp();
        cluster.agents().forEach(agent -> mure.run("node", "update", "--label-rm", "disk", agent.name()));
    }

    @Test
    void adviceUnblocksStalledUpdates() {
        List<String> names = List.of("canary", "stage", "broken", "turned");
        names.forEach(name -> runCommands(CREATE + "--name " + name + " --replicas 2 redis:3.0.6"));
        names.forEach(name -> new ObservedService(cluster, name).awaitRunning(1, 2));
        CommandWaits.awaiting("all are stable").until(() -> names.stream()
                .allMatch(name -> mure.run("service", "history", name).succeeded().contains("stable")));
        runCommands(UPDATE + "--update-canary 1 --image redis:3.0.7 canary",
                UPDATE + "--update-pause-after 1 --image redis:3.0.7 stage",
                UPDATE + "--image redis:bad broken",
                UPDATE + "--update-failure-action rollback --image redis:bad turned");

        followAdvice(Problem.of("canary", "canary-waits"));
        followAdvice(Problem.of("stage", "stage-waits"));
        followAdvice(Problem.of("broken", "update-failed"));
        followAdvice(new Problem("turned", "rolled-back", "IMAGE", "redis:3.0.7"));

        assertResolvedAndCleanUp();
    }
}
