package dev.mure.it.traffic;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.SharedCluster;
import dev.mure.it.docker.DockerEngine;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import dev.mure.lab.SystemCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Breaks the network of two hosts with real firewall rules, and repairs it as {@code explain} and the manual say. */
@Order(1)
@DisabledIfSystemProperty(named = "mure.docker", matches = "host", disabledReason = "has an engine on each host")
@Tag("long")
@Tag("networks")
class FirewallsIT {

    private static final EngineHosts HOSTS = new EngineHosts("a1", "a2");

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.of(ClusterShape.of(1, 2),
            () -> HOSTS.start(DockerEngine.Trait.DEFAULT_BRIDGE), HOSTS::network);

    private final MureCli mure = SHARED.get().cli();

    @Test
    void explainsEachFaultUntilItIsRepaired() throws IOException {
        nft("a2", "table inet filter { chain input { type filter hook input priority 0; udp dport 7373 drop; }; }");
        mure.run("network", "create", "shop").succeeded();
        create("web", "a1");
        create("db", "a2");

        assertThat(awaitFinding("7373/udp is blocked between a1 and a2")).isEqualTo("mure help security");
        assertThat(ping("web", "db", 56)).isFalse();
        for (String node : List.of("a1", "a2")) {
            nft(node, manualRules());
        }
        awaitHealthy();

        breakAndRepairForwarding();
        flushAndRestoreEngineRules();
        lowerTheMtuOfOneNode();
        mure.run("service", "rm", "web", "db").succeeded();
    }

    private void breakAndRepairForwarding() throws IOException {
        nft("a2", manualRules().replaceAll(".*mure-\\*.*", ""));
        String remedy = awaitFinding("the firewall chain 'inet filter forward' on a2 drops");
        assertThat(ping("web", "db", 56)).isFalse();
        run("a2", "sh", "-c", remedy);
        awaitHealthy();
    }

    private void flushAndRestoreEngineRules() {
        // The second command is for hosts with iptables-legacy.
        run("a2", "sh", "-c", "nft flush ruleset; iptables -t nat -F");
        assertThat(awaitFinding("firewall rules were flushed on a2")).isEqualTo("systemctl restart docker");
        assertThat(reachesOutside("db")).isFalse();
        HOSTS.engine("a2").kill();
        HOSTS.engine("a2").restart();
        awaitHealthy();
    }

    private void lowerTheMtuOfOneNode() {
        run("a2", "ip", "link", "set", "eth0", "mtu", "1280");
        eventually("fragmented packets arrive").until(() -> ping("web", "db", 3_000));
    }

    private static String manualRules() throws IOException {
        return Pattern.compile("(?s)```nft\n(.*?)```").matcher(Files.readString(Path.of("../docs/security.md")))
                .results().findFirst().orElseThrow().group(1).replace("10.0.0.0/24", "10.77.0.0/24");
    }

    /** Waits for the finding, checks that it is the only one, and returns its command. */
    private String awaitFinding(String summary) {
        String output = eventually(summary).until(() -> mure.run("explain").out(),
                text -> text.contains(summary) && text.lines().filter(line -> line.contains("next step")).count() == 1);
        return output.strip().lines().toList().getLast().strip();
    }

    private void awaitHealthy() {
        eventually("the network works").ignoreExceptions().untilAsserted(() -> {
            assertThat(mure.run("explain").out()).contains("no problems found");
            assertThat(ping("web", "db", 56)).isTrue();
            assertThat(reachesOutside("db")).isTrue();
            assertThat(mure.run("exec", "db.1", "redis-cli", "-h", "web", "PING").out()).contains("PONG");
        });
    }

    private static ConditionFactory eventually(String description) {
        return await(description).atMost(Duration.ofMinutes(3)).pollInterval(Duration.ofSeconds(2));
    }

    private void create(String service, String node) {
        mure.run("service", "create", "--name", service, "--constraint", "node.hostname==" + node, "--network", "shop",
                "redis:3.0.6").succeeded();
    }

    private static boolean ping(String from, String to, int bytes) {
        return pingAddress(from, inspect(to, "{{.NetworkSettings.Networks.shop.IPAddress}}"), bytes);
    }

    private static boolean reachesOutside(String service) {
        return pingAddress(service, HOSTS.network().host("visitors").address(), 56);
    }

    private static boolean pingAddress(String service, String address, int bytes) {
        return SystemCommand.run(List.of("nsenter", "--net", "--target=" + inspect(service, "{{.State.Pid}}"), "sh",
                "-c", "busybox ping -c 1 -W 2 -s $0 $1 || true", Integer.toString(bytes), address))
                .contains("1 packets received");
    }

    private static String inspect(String service, String format) {
        DockerEngine engine = HOSTS.engine(service.equals("web") ? "a1" : "a2");
        return SystemCommand.run(List.of("sh", "-c", "$0 -H $1 inspect --format $2 $($0 -H $1 ps --quiet)",
                DockerEngine.client().toString(), "unix://" + engine.socket(), format)).strip();
    }

    private static void nft(String node, String rules) {
        run(node, "sh", "-c", "printf '%s\\n' \"$0\" | nft -f -", rules);
    }

    private static void run(String node, String... command) {
        List<String> commandLine = new ArrayList<>(HOSTS.network().host(node).launcher());
        commandLine.addAll(List.of(command));
        SystemCommand.run(commandLine);
    }
}
