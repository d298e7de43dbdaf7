package dev.mure.it.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import dev.mure.client.MureClient;
import dev.mure.it.SharedCluster;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.ClusterShape.Equipment;
import dev.mure.lab.FreePorts;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureCli;
import dev.mure.lab.Network;
import dev.mure.lab.RelayNetwork;
import dev.mure.lab.RunningCli;
import dev.mure.lab.SteppedClock;
import dev.mure.v1.LogRange;
import dev.mure.v1.ReadLogsRequest;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.WatchEventsRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Follows logs, events and watches in the CLI, the Java client and the web UI while their manager fails silently. */
@Tag("long")
@Tag("clients")
class LiveStreamsIT {

    /** Each burst is one write, so its lines have the same timestamp. */
    private static final String COUNTING_SCRIPT = """
            trap 'exit 0' TERM
            n=0
            while true; do
                printf "line $MURE_TASK_SLOT %s.\\n" $((n + 1)) $((n + 2)) $((n + 3)); n=$((n + 3)); sleep 1 & wait
            done
            """;
    /** Allows for a busy host, but not for the idle timeout of a stream without heartbeats. */
    private static final Duration RESUME_TIMEOUT = Duration.ofSeconds(45);
    private static final Duration TIMEOUT = ClusterHarness.CONVERGENCE_TIMEOUT;

    @TempDir
    static Path hosts;

    @RegisterExtension
    static final SharedCluster SHARED =
            SharedCluster.ofProcesses(ClusterShape.of(3, 2).with(Set.of(Equipment.CLOCK)), LiveStreamsIT::network);

    private static Browser browser;

    private final ClusterHarness cluster = SHARED.get();
    private final ExecutorService background = Executors.newVirtualThreadPerTaskExecutor();
    private final List<RunningCli> commands = new ArrayList<>();
    private UiDriver driver;
    private Locator connection;

    private static Network network() {
        assumeTrue(Browser.isInstalled() || "required".equals(System.getProperty("mure.browser")),
                "needs chromium and node");
        assumeTrue(SteppedClock.isPossible(), "needs clocks that can be set");
        return new RelayNetwork(hosts);
    }

    @BeforeAll
    static void start() {
        SHARED.get().images().add("counter:1", COUNTING_SCRIPT);
        SHARED.get().clock("a1").step(Duration.ofSeconds(-5));
        SHARED.get().cli().run("service", "create", "-d", "--name", "counter", "--replicas", "2", "--env",
                "PASSWORD=swordfish", "counter:1").succeeded();
        browser = Browser.start();
    }

    @AfterAll
    static void stop() {
        try (Browser _ = browser) {
            // Closes the browser only if it was started.
        }
    }

    @BeforeEach
    void createDriver() {
        driver = new UiDriver(browser);
        connection = driver.locator(".connection");
    }

    @AfterEach
    void tearDown(TestInfo test) {
        browser.screenshot(Path.of("target", "seen", test.getTestMethod().orElseThrow().getName() + ".png"));
        commands.stream().filter(RunningCli::isAlive).forEach(RunningCli::kill);
        background.shutdownNow();
        cluster.heal();
        assertThat(browser.drainErrors()).isEmpty();
    }

    @Test
    void streamsLeaveAPausedManager() {
        assertStreamsLeave("paused", manager -> manager.process().pause());
    }

    @Test
    void streamsLeaveAManagerThatIsCutOff() {
        assertStreamsLeave("isolated", cluster::cut);
    }

    private void assertStreamsLeave(String name, Consumer<ManagerNode> fault) {
        // Not the leader, so that no election adds to the times.
        ManagerNode victim = cluster.follower();
        List<ManagerNode> others = cluster.managers().stream().filter(manager -> !manager.equals(victim)).toList();
        List<ManagerNode> all = Stream.concat(Stream.of(victim), others.stream()).toList();
        MureCli user = cluster.cli(all.stream().map(ManagerNode::host).collect(Collectors.joining(",")));
        try (RunningUi ui = RunningUi.start(user);
                MureClient java =
                        MureClient.connect(cluster.certificate(), all.stream().map(ManagerNode::endpoint).toList());
                MureClient actor = MureClient.local(others.stream().map(ManagerNode::socket).toList());
                Page eventsPage = Objects.requireNonNull(browser.page().context().browser()).newPage()) {
            ServiceSpec spec = actor.service("counter").getSpec().toBuilder().setName(name)
                    .setReplicated(ReplicatedMode.newBuilder().setReplicas(0)).build();
            String id = actor.create(spec);
            browser.open(ui.address());
            assertThat(connection).hasText("live");
            driver.navigate("#/services/counter");
            eventsPage.navigate(ui.address());
            eventsPage.locator("nav >> text=Events").click();

            Map<String, Supplier<String>> logs = new LinkedHashMap<>();
            logs.put("CLI logs", start(user, "service", "logs", "-f", "--raw", "counter"));
            logs.put("Java logs", read(out -> java.control()
                    .readLogs(ReadLogsRequest.newBuilder().setTarget("counter")
                            .setRange(LogRange.newBuilder().setFollow(true)).build())
                    .forEachRemaining(response -> response.getLog().getLog().getLinesList()
                            .forEach(line -> out.add(line.getText().toStringUtf8())))));
            logs.put("UI logs", this::shownLog);
            Map<String, Supplier<String>> events = new LinkedHashMap<>();
            events.put("CLI events", start(user, "events", "--since", "1h", "--filter", "service=" + id));
            events.put("Java events", read(out -> java.followEvents(
                    WatchEventsRequest.newBuilder().setAfterIndex(1).build(),
                    event -> out.add(event.getId().equals(id) ? name + "\n" : ""), () -> {})));
            events.put("UI events", () -> String.join("\n", eventsPage.locator("tbody b, tbody a").allTextContents()));
            Supplier<String> service = read(out -> java.followService(id, TIMEOUT.multipliedBy(3),
                    progress -> !out.add(progress.getService().getSpec().getLabelsList().toString())));
            Supplier<String> overview = read(out -> java.followCluster(TIMEOUT.multipliedBy(3),
                    state -> !out.add(state.getServicesList().toString())));
            await().atMost(TIMEOUT).pollInSameThread().untilAsserted(() -> {
                logs.forEach((client, log) -> assertThat(lastLine(log.get())).as(client).isPositive());
                events.forEach((client, output) -> assertThat(count(output.get(), name)).as(client).isEqualTo(1));
                assertThat(List.of(service.get(), overview.get())).doesNotContain("");
            });
            assertThat(driver.panel("Logs")).containsText("tasks, live");

            fault.accept(victim);
            long start = System.nanoTime();
            Map<String, BooleanSupplier> pending = new LinkedHashMap<>();
            // More than the bursts that may be on their way.
            int later = logs.values().stream().mapToInt(log -> lastLine(log.get())).max().orElseThrow() + 10;
            Future<?> writes = background.submit(() -> {
                ServiceSpec.Builder changed = spec.toBuilder();
                changed.addLabelsBuilder().setKey("after-the-fault");
                actor.modify(id, _ -> changed.build());
                actor.create(changed.setName("after-" + id).build());
            });
            pending.put("writes", writes::isDone);
            logs.forEach((client, log) -> pending.put(client, () -> lastLine(log.get()) > later));
            events.forEach((client, output) -> pending.put(client, () -> count(output.get(), name) > 1));
            pending.put("Java service", () -> service.get().contains("after-the-fault"));
            pending.put("Java cluster", () -> overview.get().contains("after-" + id));
            Map<String, Duration> times = new LinkedHashMap<>();
            await().atMost(TIMEOUT.multipliedBy(2)).pollInSameThread().untilAsserted(() -> {
                pending.forEach((client, resumed) -> {
                    if (!times.containsKey(client) && resumed.getAsBoolean()) {
                        times.put(client, Duration.ofNanos(System.nanoTime() - start));
                    }
                });
                assertThat(times).containsOnlyKeys(pending.keySet());
            });
            System.out.println("resumed after the manager was " + name + ": " + times);
            // No stream can show a change before it is made.
            Duration limit = RESUME_TIMEOUT.plus(Objects.requireNonNull(times.get("writes")));
            assertThat(times).allSatisfy((client, time) -> assertThat(time).as(client).isLessThan(limit));

            logs.forEach((client, log) -> assertConsecutive(client, log.get()));
            events.forEach((client, output) -> assertThat(count(output.get(), name)).as(client).isEqualTo(2));
            assertThat(driver.panel("Logs")).containsText("tasks, live");
            assertThat(connection).hasText("live");
        }
    }

    @Test
    void nothingIsLiveWithoutManagersAndASingleAddressResumes() {
        ManagerNode manager = cluster.awaitLeader();
        MureCli user = cluster.cli(manager.host());
        RunningCli log = user.start("service", "logs", "-f", "--raw", "counter");
        commands.add(log);
        try (RunningUi ui = RunningUi.start(user)) {
            browser.open(ui.address());
            assertThat(connection).hasText("live");
            driver.navigate("#/services/counter");
            driver.assertShows(driver.panel("Logs"), "tasks, live", "line 1", "line 2");
            await().atMost(TIMEOUT).until(() -> lastLine(log.output()) > 0);

            cluster.managers().forEach(each -> each.process().pause());
            long start = System.nanoTime();
            driver.assertShows(driver.panel("Logs"), "tasks, not live");
            assertThat(connection).hasText("not live");
            Duration noticed = Duration.ofNanos(System.nanoTime() - start);
            System.out.println("all managers paused: the UI is not live after " + noticed);
            assertThat(noticed).isLessThan(RESUME_TIMEOUT);
            browser.screenshot(Path.of("target", "seen", "not-live.png"));

            int later = lastLine(log.output()) + 10;
            cluster.restore();
            await().atMost(TIMEOUT).pollInSameThread().until(
                    () -> lastLine(log.output()) > later && lastLine(shownLog()) > later);
            assertConsecutive("CLI", log.output());
            assertConsecutive("UI", shownLog());
            assertThat(connection).hasText("live");

            cluster.cut(manager);
            assertThat(connection).hasText("not live");
            browser.page().addInitScript("""
                    new MutationObserver(() => {
                      window.claimedLive ||= /, live$/m.test(document.body?.innerText ?? '')
                        || Boolean(document.querySelector('.connection .runs, .head button:enabled'));
                    }).observe(document, { subtree: true, childList: true, attributes: true, characterData: true });
                    """);
            browser.page().reload();
            assertThat(connection).hasText("not live");
            driver.assertShows(driver.panel("Logs"), "tasks, not live");
            assertThat(browser.evaluate("window.claimedLive")).isEqualTo(false);
        }
    }

    @Test
    void aRevokedUsersPageDiscardsItsData(@TempDir Path directory) {
        String port = Integer.toString(FreePorts.next());
        ManagerNode follower = cluster.follower();
        follower.process().terminate();
        cluster.withFlags(follower, "--http-port", port).process().start();
        cluster.awaitReady();
        String certificate = directory.resolve("dave.pem").toString();
        cluster.cli().run("swarm", "client-certificate", "--role", "admin", "-o", certificate, "dave").succeeded();
        MureCli dave = cluster.cli("").with("MURE_CONFIG", directory.resolve("config").toString());
        dave.run("context", "create", "remote", "--host", "tcp://" + follower.endpoint().replaceFirst("\\d+$", port),
                "--cert",
                certificate).succeeded();
        String id = cluster.cli().run("swarm", "client-certificate", "--list", "--format", "{{.Name}} {{.ID}}")
                .succeeded().lines().filter(line -> line.startsWith("dave ")).findFirst().orElseThrow()
                .split(" ", 2)[1];
        try (RunningUi ui = RunningUi.start(dave.with("MURE_CONTEXT", "remote"))) {
            browser.open(ui.address());
            assertThat(connection).hasText("live");
            driver.navigate("#/services/counter");
            driver.assertShows(driver.panel("Variables"), "PASSWORD");

            cluster.cli().run("swarm", "client-certificate", "--revoke", id).succeeded();

            driver.assertHeading("You have no access to this cluster.");
            assertThat(browser.page().content()).contains("the certificate of dave was revoked")
                    .doesNotContain("PASSWORD", "counter");
            browser.page().reload();
            driver.assertHeading("You have no access to this cluster.");
        }
    }

    private String shownLog() {
        return String.valueOf(driver.panel("Logs").textContent());
    }

    private Supplier<String> start(MureCli user, String... arguments) {
        RunningCli command = user.start(arguments);
        commands.add(command);
        return command::output;
    }

    /** Runs a reader in the background until its client is closed, and supplies its output. */
    private Supplier<String> read(Consumer<Queue<String>> reader) {
        Queue<String> output = new ConcurrentLinkedQueue<>();
        var _ = background.submit(() -> reader.accept(output));
        return () -> String.join("", output);
    }

    private static long count(String output, String text) {
        return output.lines().filter(line -> line.contains(text)).count();
    }

    private static List<Integer> numbers(String log, int slot) {
        return Pattern.compile("line " + slot + " (\\d+)\\.").matcher(log).results()
                .map(match -> Integer.valueOf(match.group(1))).toList();
    }

    /** Returns the number that both tasks have reached. */
    private static int lastLine(String log) {
        return Stream.of(numbers(log, 1), numbers(log, 2)).mapToInt(all -> all.isEmpty() ? 0 : all.getLast()).min()
                .orElseThrow();
    }

    private static void assertConsecutive(String client, String log) {
        for (List<Integer> numbers : List.of(numbers(log, 1), numbers(log, 2))) {
            assertThat(numbers).as(client)
                    .isEqualTo(IntStream.rangeClosed(numbers.getFirst(), numbers.getLast()).boxed().toList());
        }
    }
}
