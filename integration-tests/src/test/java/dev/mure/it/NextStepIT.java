package dev.mure.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.cluster.CommandWaits;
import dev.mure.lab.LocalCluster;
import dev.mure.lab.MureCli;
import dev.mure.v1.Task;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Runs the commands that {@code mure explain} suggests, verbatim and in the state that they are meant for, and checks
 * that they fix the problem.
 */
@Tag("long-2")
class NextStepIT {

    private static final String QUICK = "mure service create --detach --restart-delay 0s --update-monitor 1s ";
    private static final String UPDATE = "mure service update --detach ";

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.handedOn();

    private final LocalCluster cluster = SHARED.get();
    private final MureCli mure = cluster.cli();

    /**
     * A problem that {@code mure explain} must diagnose.
     *
     * @param subject the object to explain
     * @param cause the expected cause
     * @param placeholder the placeholder in the suggested command that the user must fill in
     * @param replacement the value for the placeholder
     */
    private record Trouble(String subject, String cause, String word, String chosen) {

        static Trouble of(String subject, String cause) {
            return new Trouble(subject, cause, "NOTHING", "");
        }
    }

    /** Runs shell commands, each of which must succeed. */
    private void typed(String... lines) {
        for (String line : lines) {
            mure.type(line).succeeded();
        }
    }

    private void advised(Trouble trouble) {
        String format = "{{.Cause}}|{{.Command}}";
        String start = trouble.cause() + '|';
        String command = CommandWaits.awaiting(trouble.cause())
                .until(() -> mure.run("explain", "--format", format, trouble.subject()).succeeded(),
                        said -> said.lines().anyMatch(line -> line.startsWith(start)))
                .lines()
                .filter(line -> line.startsWith(start))
                .findFirst()
                .orElseThrow()
                .substring(start.length());
        // Detach, because the test need not wait for the update to finish.
        typed(command.replace(trouble.word(), trouble.chosen()).replace("mure service update", UPDATE.strip()));
    }

    /** Makes a running task of the service exit, other than the excluded one, and returns its id. */
    private String end(String service, String but, int exitCode) {
        Task task = new ObservedService(cluster, service).awaitTask("it runs",
                running -> ObservedService.runs(running) && !running.getId().equals(but));
        cluster.steering().end(task.getId(), exitCode);
        return task.getId();
    }

    private void allIsWell() {
        CommandWaits.awaiting("nothing is wrong any more")
                .untilAsserted(() -> assertThat(mure.run("explain").succeeded()).isEqualTo("no problems found\n"));
        typed("mure service rm $(mure service ls -q)");
    }

    @Test
    void whatKeepsTasksFromRunning() {
        String node = cluster.agents().getLast().name();
        typed(QUICK + "--name image redis:9",
                QUICK + "--name program --entrypoint no-such-program redis:3.0.6",
                QUICK + "--name crash redis:bad",
                QUICK + "--name once --restart-max-attempts 1 ending:1",
                QUICK + "--name picky --constraint node.labels.disk==ssd redis:3.0.6",
                QUICK + "--name held --replicas 3 --publish mode=host,published=18080,target=80 redis:3.0.6",
                "mure service create --detach --restart-delay 20s --name job --restart-condition any ending:1",
                "mure node update --availability pause " + node,
                QUICK + "--name away --constraint node.hostname==" + node + " redis:3.0.6");
        String first = end("once", "", 1);
        String _ = end("once", first, 1);

        advised(new Trouble("image", "image-missing", "IMAGE", "redis:3.0.6"));
        advised(new Trouble("program", "command-missing", "COMMAND", "'sleep 100000'"));
        advised(new Trouble("crash", "program-ended", "IMAGE", "redis:3.0.6"));
        advised(Trouble.of("picky", "constraint-not-met"));
        advised(Trouble.of("away", "nodes-not-in-use"));
        // This problem is visible only during the restart delay.
        String _ = end("job", "", 0);
        advised(Trouble.of("job", "program-ended"));
        new ObservedService(cluster, "held").awaitRunning(1, 3);
        typed(QUICK + "--name late --publish mode=host,published=18080,target=80 redis:3.0.6");
        advised(Trouble.of("late", "port-taken"));
        advised(Trouble.of("once", "not-restarted"));

        allIsWell();
        cluster.agents().forEach(agent -> mure.run("node", "update", "--label-rm", "disk", agent.name()));
    }

    @Test
    void whatKeepsAnUpdateFromGoingOn() {
        List<String> names = List.of("canary", "stage", "broken", "turned");
        names.forEach(name -> typed(QUICK + "--name " + name + " --replicas 2 redis:3.0.6"));
        names.forEach(name -> new ObservedService(cluster, name).awaitRunning(1, 2));
        CommandWaits.awaiting("all are stable").until(() -> names.stream()
                .allMatch(name -> mure.run("service", "history", name).succeeded().contains("stable")));
        typed(UPDATE + "--update-canary 1 --image redis:3.0.7 canary",
                UPDATE + "--update-pause-after 1 --image redis:3.0.7 stage",
                UPDATE + "--image redis:bad broken",
                UPDATE + "--update-failure-action rollback --image redis:bad turned");

        advised(Trouble.of("canary", "canary-waits"));
        advised(Trouble.of("stage", "stage-waits"));
        advised(Trouble.of("broken", "update-failed"));
        advised(new Trouble("turned", "rolled-back", "IMAGE", "redis:3.0.7"));

        allIsWell();
    }
}
