package dev.mure.it.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.net.httpserver.HttpServer;
import dev.mure.it.SharedCluster;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.LabFailure;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.Network;
import dev.mure.lab.Polling;
import dev.mure.lab.SystemCommand;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Gets certificates from Pebble, while the leader is killed at each step of an order and of a renewal. */
@Tag("long-5")
class AcmeIT {

    private static final String SHOP = "shop.example.test";
    private static final String API = "api.example.test";
    private static final Map<String, String> AGENTS = Map.of("a1", "127.57.0.1", "a2", "127.57.0.2");
    private static final String ELSEWHERE = "127.57.0.9";
    private static final String NEW_ACCOUNT = "/sign-me-up";
    private static final String NEW_ORDER = "/order-plz";
    private static final String VALIDATE = "/chalZ";
    private static final String FINALIZE = "/finalize-order";
    private static final String DOWNLOAD = "/certZ";

    @TempDir
    static Path directory;

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofProcesses(ClusterShape.of(3, 2), StandardPorts::create);

    /** Gives each agent its own address with ports 80 and 443, and lets all nodes resolve only the test's names. */
    private record StandardPorts() implements Network {

        static Network create() {
            assumeTrue("root".equals(System.getProperty("user.name")), "port 80 requires root");
            resolveTo(List.of(ELSEWHERE));
            return new StandardPorts();
        }

        @Override
        public Host host(String node) {
            return new Host("127.0.0.1", List.of("env", "MURE_HTTP_PORT=80", "MURE_HTTPS_PORT=443",
                    "MURE_HTTP_ADDR=" + AGENTS.getOrDefault(node, "127.57.0.3"),
                    "MURE_JAVA_OPTS=" + System.getenv().getOrDefault("MURE_JAVA_OPTS", "")
                            + " -Dsun.net.inetaddr.ttl=0 -Dsun.net.inetaddr.negative.ttl=0"
                            + " -Djdk.net.hosts.file=" + directory.resolve("hosts")));
        }

        @Override
        public void cut(String from, String to) {
            throw new UnsupportedOperationException("all nodes are on one host");
        }

        @Override
        public void heal() {}

        @Override
        public void close() {}
    }

    private static void resolveTo(Collection<String> addresses) {
        String lines = addresses.stream().map(address -> address + ' ' + SHOP + ' ' + API + '\n')
                .collect(Collectors.joining("", "127.0.0.1 localhost " + Pebble.HOST + '\n', ""));
        try {
            Files.move(Files.writeString(directory.resolve("hosts.new"), lines), directory.resolve("hosts"),
                    StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void anyLeaderFinishesAnOrder() throws Exception {
        try (Pebble pebble = new Pebble(directory); AcmeRelay relay = new AcmeRelay(pebble.tls(), pebble.port())) {
            pebble.start("127.57.0.2");
            Path root = pebble.issuingRoot();
            mure("swarm", "update", "--acme-agree-terms", "--acme-email", "admin@example.test", "--acme-directory",
                    "https://" + Pebble.HOST + ':' + relay.port() + "/dir", "--acme-roots",
                    pebble.serverRoot().toString());

            createWhileTheNamePointsElsewhere();
            assertThat(relay.requests()).isEmpty();

            killLeaders(relay, List.of(NEW_ACCOUNT, NEW_ORDER, VALIDATE, FINALIZE, DOWNLOAD), () -> {
                resolveTo(AGENTS.values());
                renew(SHOP);
            });
            awaitServed(SHOP, root, "");

            // Another name, because one would use up its four orders an hour.
            mure("service", "update", "--detach", "--domain-add", API + ":8080", "shop");
            String first = awaitServed(API, root, "");
            killLeaders(relay, List.of(NEW_ORDER, VALIDATE, FINALIZE, DOWNLOAD), () -> renew(API));
            awaitServed(API, root, first);

            assertThat(pebble.issuedCount()).isEqualTo(3);
            assertThat(relay.requests()).filteredOn(FINALIZE::equals).hasSize(3);
        }
    }

    private static void createWhileTheNamePointsElsewhere() throws IOException {
        HttpServer other = HttpServer.create(new InetSocketAddress(ELSEWHERE, 80), 0);
        other.start();
        try {
            mure("service", "create", "--detach", "--name", "shop", "--domain", SHOP + ":8080", "web:1");
            Polling.until("the problem is explained", ClusterHarness.CONVERGENCE_TIMEOUT,
                    () -> SHARED.get().cli().run("explain").out()
                            .contains(SHOP + " has no certificate: another server responds at " + ELSEWHERE));
            // An address that stops responding would count as inconclusive, and allow an order.
            resolveTo(List.of());
            Polling.until("the name no longer resolves", ClusterHarness.CONVERGENCE_TIMEOUT, () -> {
                renew(SHOP);
                return mure("domain", "ls").contains("no DNS record");
            });
        } finally {
            other.stop(0);
        }
    }

    /** Kills the leader after the authority has processed each of the requests, and before the response arrives. */
    private static void killLeaders(AcmeRelay relay, List<String> paths, Runnable trigger) {
        ClusterHarness cluster = SHARED.get();
        relay.withhold(paths);
        trigger.run();
        for (String path : paths) {
            Polling.until("the leader requests " + path, ClusterHarness.CONVERGENCE_TIMEOUT,
                    () -> relay.hasWithheld(path));
            ManagerNode leader = cluster.awaitLeader();
            leader.kill();
            leader.process().start();
        }
        cluster.awaitReady();
    }

    /** Waits until curl gets a page from every agent with a verified chain other than the given one, and returns it. */
    private static String awaitServed(String name, Path root, String oldChain) {
        Set<String> chains = new HashSet<>();
        for (String address : AGENTS.values()) {
            chains.add(Polling.untilPresent(address + " serves " + name, ClusterHarness.CONVERGENCE_TIMEOUT,
                    () -> verifiedChain(name, address, root).filter(chain -> !chain.equals(oldChain))));
        }
        assertThat(chains).hasSize(1);
        return chains.iterator().next();
    }

    private static Optional<String> verifiedChain(String name, String address, Path root) {
        try {
            return Optional.of(SystemCommand.run(List.of("curl", "-fsS", "--noproxy", "*", "--cacert", root.toString(),
                    "--resolve", name + ":443:" + address, "-o", "/dev/null", "-w", "%{certs}", "https://" + name)));
        } catch (LabFailure e) {
            return Optional.empty();
        }
    }

    private static void renew(String name) {
        mure("domain", "renew", name);
    }

    private static String mure(String... arguments) {
        return SHARED.get().cli().run(arguments).succeeded();
    }
}
