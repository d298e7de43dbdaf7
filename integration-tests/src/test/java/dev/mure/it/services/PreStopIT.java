package dev.mure.it.services;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.ObservedService;
import dev.mure.it.SharedCluster;
import dev.mure.it.cluster.CommandWaits;
import dev.mure.it.docker.HostImages;
import dev.mure.it.traffic.EngineHosts;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import dev.mure.v1.RolloutState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Stops a member with hooks on real engines, while a peer on each node resolves its names. */
@DisabledIfSystemProperty(named = "mure.docker", matches = "host", disabledReason = "has an engine on each host")
@Tag("long")
@Tag("docker-api")
class PreStopIT {

    private static final List<String> NODES = List.of("m1", "w2");
    private static final EngineHosts HOSTS = new EngineHosts("m1", "w2");

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.of(ClusterShape.of(1, 0), HOSTS::start, HOSTS::network);

    /** The hooks write to the task's log. The first one lasts until the test releases it. */
    private static final String STACK = """
            services:
              db:
                image: bb:1
                hostname: "db{{.Task.Slot}}"
                command: [busybox, sh, -c, "trap 'echo signal; exit' TERM; while :; do busybox sleep 0.1; done"]
                stop_grace_period: 5m
                pre_stop:
                  - command: >
                      busybox sh -c 'echo first $$WORD in $$PWD >/proc/1/fd/1;
                      until [ -e /go ]; do busybox sleep 0.1; done'
                    working_dir: /etc
                    environment: {WORD: hook}
                  - command: [busybox, sh, -c, "echo second >/proc/1/fd/1"]
                  - command: [busybox, sh, -c, "echo no replica for $$(busybox id -u); exit 3"]
                    user: "1000"
                deploy: {update_config: {monitor: 1s}}
              peer:
                image: bb:1
                deploy: {mode: global, update_config: {monitor: 1s}}
            """;

    private final ClusterHarness cluster = SHARED.get();
    private final MureCli mure = cluster.cli();

    @Test
    void aMemberRunsItsHooksAndKeepsItsNamesUntilItHasStopped(@TempDir Path directory) throws IOException {
        for (String node : NODES) {
            cluster.join(node);
            HostImages.createBusybox(HOSTS.engine(node).api());
        }
        mure.type("mure stack deploy -c " + Files.writeString(directory.resolve("kv.yml"), STACK) + " kv").succeeded();

        Container first = runningMember();
        mure.type("mure service update --detach --force kv_db").succeeded();
        awaitHook(first);
        assertNamesLeadTo(first);
        first.exec("touch /go");
        CommandWaits.awaiting("the failure").untilAsserted(() -> assertThat(mure.type("mure service ps kv_db").out())
                .contains("pre_stop hook 3: exit code 3: no replica for 1000"));
        assertHooksRanOnce(first);

        Container second = runningMember();
        assertThat(second.container()).isNotEqualTo(first.container());
        assertNamesLeadTo(second);
        mure.type("mure node update --availability drain " + second.node()).succeeded();
        awaitHook(second);
        cluster.agent(second.node()).kill();
        cluster.agent(second.node()).start();
        String other = NODES.get(1 - NODES.indexOf(second.node()));
        awaitNames(containerOf(other, "kv_peer"), second);
        awaitNames(second, second);
        assertThat(second.log()).hasSize(1);
        second.exec("touch /go");
        assertHooksRanOnce(second);

        Container third = runningMember();
        awaitNames(containerOf(other, "kv_peer"), third);
        mure.type("mure service update --pre-stop '' kv_db").succeeded();
        assertThat(runningMember()).isEqualTo(third);
        mure.type("mure stack rm kv").succeeded();

        aFailedHookPausesTheUpdateOnce();
    }

    private void aFailedHookPausesTheUpdateOnce() {
        mure.type("mure service create --name queue --replicas 3 --update-monitor 1s"
                + " --pre-stop \"busybox sh -c 'echo nobody takes over; exit 3'\" bb:1").succeeded();
        ObservedService queue = new ObservedService(cluster, "queue");

        CliResult update = mure.type("mure service update --force queue");
        assertThat(update.exitCode()).as("%s", update).isEqualTo(10);
        assertThat(update.err()).contains("pre_stop hook 1 failed in slot", "exit code 3");
        assertThat(queue.runningTasks(1)).hasSize(2);
        assertThat(mure.type("mure service logs --raw queue").succeeded()).isEqualTo("nobody takes over\n");

        // The second slot's hook fails too, while a task is still to be replaced.
        mure.type("mure rollout resume queue").succeeded();
        queue.awaitRollout(RolloutState.ROLLOUT_STATE_COMPLETED);
        assertThat(queue.runningTasks(2)).hasSize(3);
        assertThat(mure.type("mure service logs --raw queue").succeeded()).isEqualTo("nobody takes over\n".repeat(3));
    }

    private void awaitHook(Container member) {
        CommandWaits.awaiting("the first hook")
                .untilAsserted(() -> assertThat(member.log()).containsExactly("first hook in /etc"));
    }

    private void assertHooksRanOnce(Container member) {
        CommandWaits.awaiting("the signal").untilAsserted(() -> assertThat(member.log()).contains("signal"));
        assertThat(member.log()).containsExactly("first hook in /etc", "second", "signal");
    }

    private void assertNamesLeadTo(Container member) {
        NODES.forEach(node -> awaitNames(containerOf(node, "kv_peer"), member));
        awaitNames(member, member);
    }

    private void awaitNames(Container caller, Container member) {
        String address = member.exec("hostname -i").strip();
        for (String name : List.of("db1", "db.1", "kv_db.1")) {
            CommandWaits.awaiting(name + " on " + caller.node()).untilAsserted(() -> assertThat(
                    caller.exec("nslookup -type=a " + name + ". || :").lines()).contains("Address: " + address));
        }
    }

    /** Waits until the managers know that the slot has a running task again, and returns it. */
    private Container runningMember() {
        String ps = "mure service ps --filter desired-state=running --format '{{.CurrentState}} {{.Node}}' kv_db";
        CommandWaits.awaiting("a running member")
                .untilAsserted(() -> assertThat(mure.type(ps).out()).startsWith("Running"));
        String line = mure.type(ps).succeeded().strip();
        return containerOf(line.substring(line.lastIndexOf(' ') + 1), "kv_db");
    }

    private Container containerOf(String node, String service) {
        return new Container(node, docker(node, "ps -q --filter name=" + service).strip());
    }

    private static String docker(String node, String arguments) {
        return SHARED.get().cli().with("DOCKER_HOST", "unix://" + HOSTS.engine(node).socket())
                .type("docker " + arguments).succeeded();
    }

    private record Container(String node, String container) {

        String exec(String command) {
            return docker(node, "exec " + container + " busybox " + command);
        }

        List<String> log() {
            return docker(node, "logs " + container).lines().toList();
        }
    }
}
