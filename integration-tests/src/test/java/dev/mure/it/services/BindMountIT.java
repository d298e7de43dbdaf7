package dev.mure.it.services;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.SharedCluster;
import dev.mure.it.cluster.CommandWaits;
import dev.mure.it.docker.DockerEngine;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskView;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs a service with a writable bind mount on one of two nodes, which both have the path. */
@DisabledIfSystemProperty(named = "mure.docker", matches = "host", disabledReason = "kills its engines")
@Tag("long")
@Tag("volumes")
class BindMountIT {

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofEngines(ClusterShape.of(1, 2));

    private final ClusterHarness cluster = SHARED.get();
    private final MureCli mure = cluster.cli();

    @Test
    void staysOnItsNodeUntilAConstraintFreesIt() throws IOException {
        Path data = Files.createDirectory(cluster.directory().resolve("data"));
        MureCli docker = mure.with("DOCKER_HOST", cluster.awaitLeader().host());
        docker.type(
                "docker service create -d --name db --update-monitor 1s --restart-delay 0s --mount type=bind,source="
                        + data + ",target=/data redis:3.0.6")
                .succeeded();
        String home = awaitNewTask("").getNodeName();
        mure.type("mure service create -d --name load --constraint node.hostname==" + home + " redis:3.0.6")
                .succeeded();

        docker.type("docker service update --env-add A=1 db").succeeded();
        TaskView task = awaitNewTask("");
        assertThat(task.getNodeName()).isEqualTo(home);

        DockerEngine engine = SHARED.engine(home);
        engine.simulatePowerFailure();
        engine.restart();
        task = awaitNewTask(task.getTask().getId());
        assertThat(task.getNodeName()).isEqualTo(home);

        assertThat(mure.type("mure node update --availability drain " + home).err())
                .contains("db.1 stops without a replacement: its data (" + data + ") is on " + home);
        String free = "mure service update -d --constraint-add 'node.hostname!=" + home + "' db";
        assertThat(mure.type("mure explain db").out().replaceAll("\\s+", " ")).contains(free);
        mure.type(free).succeeded();
        task = awaitNewTask(task.getTask().getId());
        String notice =
                "db.1 started on " + task.getNodeName() + ", but " + data + " on " + home + " did not move with it";
        assertThat(mure.type("mure events --since 1h --until 0s").succeeded()).contains(notice);
        List<String> advice = List.of("mure node update --availability active " + home,
                "mure service update --constraint-rm 'node.hostname!=" + home + "' --constraint-add node.hostname=="
                        + home + " db");
        assertThat(mure.type("mure explain db").out().replaceAll("\\s+", " ")).contains(notice,
                String.join(" && ", advice));

        advice.forEach(command -> mure.type(command).succeeded());
        assertThat(awaitNewTask(task.getTask().getId()).getNodeName()).isEqualTo(home);
        assertThat(mure.type("mure explain db").succeeded()).doesNotContain(data.toString());

        Files.writeString(data.resolve("table"), "row");
        mure.type("mure service update --replicas-max-per-node 1 --env-add A=2 db").succeeded();
        String update = "mure service update --update-order start-first --env-add A=3 ";
        assertThat(mure.type(update + "--plan db").succeeded()).contains("Exclusive: /data (one writer")
                .containsPattern("db\\.1 .* stop-first");
        mure.type(update + "db").succeeded();
        assertThat(mure.type("mure service inspect --pretty db").succeeded()).contains("Exclusive:\t/data");
    }

    private TaskView awaitNewTask(String oldId) {
        return CommandWaits.awaiting("a new task runs").until(() -> cluster.control().tasks("db").stream()
                .filter(view -> view.getTask().getStatus().getState() == TaskState.TASK_STATE_RUNNING
                        && !view.getTask().getId().equals(oldId))
                .findFirst(), Optional::isPresent).orElseThrow();
    }
}
