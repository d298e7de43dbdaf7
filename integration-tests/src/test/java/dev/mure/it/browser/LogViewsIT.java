package dev.mure.it.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.microsoft.playwright.Download;
import com.microsoft.playwright.Locator;
import dev.mure.it.SharedCluster;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.SteppedClock;
import dev.mure.v1.ScheduledRun;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Reads, searches and downloads logs in the web UI. The clock of the node that writes them is 5 s behind. */
@Tag("long")
@Tag("clients")
class LogViewsIT {

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofProcesses(
            ClusterShape.of(3, 1).with(SteppedClock.isPossible() ? Set.of(ClusterShape.Equipment.CLOCK) : Set.of()));

    private static Browser browser;
    private static RunningUi ui;

    private final ClusterHarness cluster = SHARED.get();
    private UiDriver driver;
    private Locator logs;
    private Locator lines;

    @BeforeAll
    static void start() {
        assumeTrue(Browser.isInstalled() || "required".equals(System.getProperty("mure.browser")),
                "needs chromium and node");
        assumeTrue(SteppedClock.isPossible(), "needs a clock for each node");
        browser = Browser.start();
        ui = RunningUi.start(SHARED.get().cli());
    }

    @AfterAll
    static void stop() {
        try (Browser _ = browser; RunningUi _ = ui) {
            // Closes only the resources that were started.
        }
    }

    @BeforeEach
    void open() {
        cluster.clock("a1").step(Duration.ofSeconds(-5));
        driver = new UiDriver(browser);
        logs = driver.panel("Logs");
        lines = logs.locator(".source + span");
        browser.open(ui.address());
    }

    @AfterEach
    void tearDown(TestInfo test) {
        screenshot(test.getTestMethod().orElseThrow().getName());
        browser.open("about:blank");
        cluster.reset();
        assertThat(browser.drainErrors()).isEmpty();
    }

    private static void screenshot(String name) {
        browser.screenshot(Path.of("target", "seen", name + ".png"));
    }

    private String mure(String commandLine) {
        return cluster.cli().run(commandLine.split(" ")).succeeded();
    }

    private static void until(Callable<Boolean> condition) {
        await().atMost(ClusterHarness.CONVERGENCE_TIMEOUT).pollInSameThread().until(condition);
    }

    private void search(String text) {
        logs.getByLabel("Search the logs").fill(text);
    }

    private void assertLines(String... texts) {
        assertThat(lines).hasText(texts);
    }

    private Path download() {
        Download download = browser.page().waitForDownload(() -> driver.click(logs, "Download"));
        return download.path();
    }

    /** Runs the job, and returns the id of the run's task. */
    private String run(String job, int number) {
        driver.click(driver.locator(".head"), "Run now");
        driver.confirm("mure service update --force " + job, "Run now");
        until(() -> cluster.control().service(job).getScheduleStatus().getRunsList().stream()
                .anyMatch(run -> run.getNumber() == number && run.getState() != ScheduledRun.State.RUNNING));
        return cluster.control().tasks(job).stream().filter(view -> view.getTask().getScheduledRun() == number)
                .findAny().orElseThrow().getTask().getId();
    }

    @Test
    void aRunShowsItsOwnTasksAlsoAfterTheyHaveLeftTheHistory() {
        // The searched texts have a space, so that they cannot match a random task id.
        cluster.images().add("report:1",
                "echo it begins $MURE_TASK_ID; printf '\\033[31mit ends\\033[m %s\\n' $MURE_TASK_ID");
        mure("swarm update --task-history-limit 1");
        mure("service create -d --name report --mode replicated-job --schedule @yearly report:1");
        driver.navigate("#/services/report");
        List<String> tasks = new ArrayList<>();
        for (int number = 1; number <= 3; number++) {
            tasks.add(run("report", number));
        }
        until(() -> cluster.cli().run("service", "logs", "--raw", "--grep", "it begins", "report").succeeded()
                .lines().count() == 3
                && cluster.control().tasks("report").stream()
                        .noneMatch(view -> view.getTask().getId().equals(tasks.getFirst())));

        for (int number = 3; number >= 1; number--) {
            String task = tasks.get(number - 1);
            driver.click(driver.panel("Runs"), "Logs of run " + number);
            driver.assertShows(logs, "of run " + number + ", saved");
            assertLines("it begins " + task, "it ends " + task);
        }
        assertThat(download()).hasContent(mure("service logs --timestamps --run 1 report"))
                .content().contains("report.1." + tasks.getFirst().substring(0, 12) + "@a1", "\033[31mit ends");
        assertThat(cluster.cli().run("service", "logs", "--run", "4", "report").err()).contains("has no run 4");

        driver.click(logs, "All tasks");
        search("it ends");
        assertThat(logs.locator(".source"))
                .hasText(tasks.stream().map(id -> "report.1@a1 " + id.substring(0, 4)).toArray(String[]::new));
        screenshot("log-search-of-runs");
        driver.click(logs.locator(".log > div").first(), "Context");
        assertLines("it begins " + tasks.getFirst(), "it ends " + tasks.getFirst());
        driver.assertShows(logs, "The log begins here.", "No later lines so far.");
    }

    @Test
    void theNewestRunSaysThatItIsCutAndIsSearchedInFull() {
        cluster.images().add("import:1", "echo WARN first; seq 1500; exit 3");
        mure("service create -d --name import --mode replicated-job --schedule @yearly import:1");
        driver.navigate("#/services/import");
        run("import", 1);

        driver.click(driver.panel("Runs"), "Logs of run 1");
        driver.assertShows(logs, "of run 1, saved, the last lines", "also cover earlier lines", "1500");
        search("warn");
        assertLines("WARN first");
    }

    private static String[] rows(int from, int to) {
        return IntStream.rangeClosed(from, to).mapToObj(row -> row == 700 ? "FATAL row 700" : "row " + row)
                .toArray(String[]::new);
    }

    private void openContext(String text) {
        search(text);
        assertLines(text);
        driver.click(logs, "Context");
        assertThat(logs.locator("[aria-current] .source + span")).hasText(text);
        assertThat(browser.evaluate("""
                () => {
                  const [view, match] = ['.log', '.log [aria-current]'].map((it) => document.querySelector(it).getBoundingClientRect());
                  return match.top > view.top && match.bottom < view.bottom;
                }
                """)).as("the match is in view").isEqualTo(true);
    }

    @Test
    void theLiveViewSearchesTheWholeLogAndTheContextCountsLines() {
        cluster.images().add("burst:1",
                "seq 3000 | sed 's/^/row /; s/^row 700$/FATAL &/'; exec sleep 3600");
        cluster.images().add("steady:1", """
                for i in $(seq 300); do echo "item $i."; sleep 0.02; done; exec sleep 3600
                """);
        cluster.images().add("slow:1", "i=0; while true; do i=$((i + 1)); echo \"tick $i.\"; sleep 3; done");
        for (String name : List.of("slow", "steady", "burst")) {
            mure("service create -d --stop-grace-period 1s --label com.docker.stack.namespace=shop --name shop_%s %s:1"
                    .formatted(name, name));
        }
        driver.navigate("#/stacks/shop");
        driver.assertShows(logs, "item 300.", "also cover earlier lines");

        openContext("FATAL row 700");
        assertLines(rows(600, 800));
        driver.assertAccessible("log-context");
        driver.click(logs, "Earlier lines");
        assertLines(rows(500, 800));
        driver.click(logs, "Later lines");
        assertLines(rows(500, 900));
        assertThat(download()).content().hasLineCount(401);

        driver.click(logs, "All matches");
        openContext("item 150.");
        assertLines(IntStream.rangeClosed(50, 250).mapToObj(i -> "item " + i + ".").toArray(String[]::new));

        driver.click(logs, "All matches");
        search("tick");
        driver.assertShows(logs, "of all tasks, live", "tick 3.");
        // Later matches arrive too, each once.
        int next = lines.count() + 1;
        assertThat(lines.nth(next - 1)).hasText("tick " + next + ".");
        openContext("tick 2.");
        driver.assertShows(logs, "tick 1.", "tick " + next + ".");

        driver.click(logs, "All matches");
        search("absent");
        driver.assertShows(logs, "No matching lines.");
        logs.getByLabel("Period").selectOption("Last hour");
        driver.assertShows(logs, "No matching lines in the last hour.");
    }

    @Test
    void withoutAMajorityASearchAndADownloadSayWhyTheyFindNothing() {
        cluster.images().add("web:1", "echo error; exec sleep 3600");
        mure("service create -d --name web web:1");
        driver.navigate("#/services/web");
        assertLines("error");
        List<ManagerNode> lost = cluster.managers().stream().filter(manager -> !manager.name().equals("m2")).toList();
        lost.forEach(manager -> manager.process().kill());
        until(() -> cluster.cli().run("service", "logs", "web").err().contains("can't be reached"));

        logs.getByLabel("Period").selectOption("Last hour");
        search("error");
        driver.click(logs, "Download");

        String reason = "node a1 can't be reached without a majority of the managers";
        driver.assertShows(logs, "The download failed: " + reason, "of all tasks, saved, incomplete",
                "No matching lines in the part that could be read.");
        assertThat(lines).containsText(reason);
        driver.assertAccessible("log-without-majority");
    }
}
