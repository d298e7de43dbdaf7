package dev.mure.it.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.microsoft.playwright.Locator;
import dev.mure.it.SharedCluster;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.LocalCluster;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureCli;
import dev.mure.lab.MureProcess;
import dev.mure.v1.Node;
import dev.mure.v1.RolloutState;
import dev.mure.v1.ServiceView;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskView;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Drives the web UI of a real cluster as a user would, and verifies through the API what the UI shows and does. */
@Tag("long-1")
class PagesIT {

    private static final String SERVES = """
            trap 'exit 0' TERM
            n=$MURE_TASK_SLOT
            while true; do n=$((n * 7 % 89 + 1)); echo "GET /items/$n 200 $((n / 3 + 2))ms"; sleep 3 & wait; done
            """;
    private static final String FAILS = """
            echo 'search 5.1 starts'; echo 'reading /etc/search/index.yaml'
            echo "IndexError: index format 7, expected 8: run 'search reindex' first"; exit 3
            """;
    private static final String MARKUP = "<img src=x onerror=alert(1)><u>under</u>";

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofProcesses(ClusterShape.of(3, 3));

    private static Browser browser;
    private static RunningUi ui;

    private final LocalCluster cluster = SHARED.get();
    private UiDriver ann;
    private Locator head;
    private Locator dialog;

    @BeforeAll
    static void start() {
        assumeTrue(Browser.isInstalled() || "required".equals(System.getProperty("mure.browser")),
                "needs chromium and node");
        for (String image : List.of("web:1.9.0", "web:1.10.0", "checkout:2.0", "checkout:2.1", "search:5.0", "api:4.2",
                "cart:1.4", "db:17", "mailer:1.4")) {
            SHARED.get().images().add(image, SERVES);
        }
        SHARED.get().images().add("search:5.1", FAILS);
        SHARED.get().images().add("markup:1", "echo '" + MARKUP + "'; exit 1");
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
        ann = new UiDriver(browser);
        head = ann.at(".head");
        dialog = ann.at("dialog");
        browser.open(ui.address());
    }

    @AfterEach
    void leave(TestInfo test) {
        browser.photograph(Path.of("target", "seen", test.getTestMethod().orElseThrow().getName() + ".png"));
        browser.show(Browser.DESKTOP, false);
        cluster.clear();
        assertThat(browser.complaints()).isEmpty();
    }

    private void mure(String line) {
        cluster.cli().run(line.split(" ")).succeeded();
    }

    private void create(String name, String image, int replicas, String flags) {
        mure("service create -d --update-monitor 1s --name %s --replicas %d %s%s".formatted(name, replicas,
                flags.isEmpty() ? "" : flags + " ", image));
    }

    private ServiceView service(String name) {
        return cluster.control().service(name);
    }

    private List<TaskView> running(String... services) {
        return cluster.control().tasks(services).stream()
                .filter(view -> view.getTask().getStatus().getState() == TaskState.TASK_STATE_RUNNING).toList();
    }

    private static void eventually(ThrowingRunnable assertion) {
        await().atMost(LocalCluster.SETTLE_LIMIT).pollInSameThread().untilAsserted(assertion);
    }

    /**
     * Asserts that the overview lists each service once, with the task counts returned by a different API call than the
     * one that feeds the overview.
     */
    private void overviewAgreesWithTheApi() {
        eventually(() -> {
            Map<String, String> counts = cluster.control().services().stream()
                    .collect(Collectors.toMap(view -> view.getSpec().getName(),
                            view -> Math.min(view.getRunningTasks(), view.getDesiredTasks()) + "/"
                                    + view.getDesiredTasks()));
            assertThat(browser.evaluate("Object.fromEntries([...document.querySelectorAll('[data-service]')]"
                    + ".map((row) => [row.dataset.service, row.dataset.count]))")).isEqualTo(counts);
            assertThat(ann.at("[data-service]").count()).isEqualTo(counts.size());
        });
    }

    private void tasksAgreeWithTheApi(String service) {
        eventually(() -> assertThat(ann.at("tr[data-task]").all()).map(row -> row.getAttribute("data-task"))
                .containsExactlyInAnyOrderElementsOf(
                        running(service).stream().map(view -> view.getTask().getId()).toList()));
    }

    @Test
    void followsTheTutorialByKeyboard() {
        ann.seesHeading("No services yet.");
        assertThat(browser.page().url()).as("without the key").endsWith("/#/");
        create("redis", "redis:3.0.6", 3, "--update-delay 2s");
        create("cart", "cart:1.4", 1, "");
        ann.seesHeading("All 2 services are running.");
        overviewAgreesWithTheApi();

        ann.types("j", "j", "k", "Enter");
        ann.seesHeading("cart runs cart:1.4");
        ann.sees(ann.panel("Logs"), "cart.1@a", "GET /items/8 200 4ms");
        ann.types("Escape");
        ann.seesHeading("All 2 services are running.");
        ann.types("/", "r", "e", "d");
        ann.seesHeading("1 service and 0 nodes match “red”.");
        ann.types("Enter");
        ann.seesHeading("redis runs redis:3.0.6");

        ann.presses(head, "Update image");
        dialog.getByLabel("Image").fill("redis:3.0.7");
        ann.sees(dialog, "image 3.0.6 → 3.0.7", "In this order");
        assertThat(service("redis").getRevision()).as("nothing is done before it is confirmed").isEqualTo(1);
        ann.confirms("mure service update --image redis:3.0.7 redis", "Roll out");
        ann.seesHeading("redis runs redis:3.0.7");
        assertThat(running("redis")).map(TaskView::getImage).hasSize(3).containsOnly("redis:3.0.7");
        ann.sees(ann.panel("Revisions"), "2 current, stable", "image 3.0.6 → 3.0.7");

        ann.presses(head, "Scale");
        dialog.getByLabel("Tasks").fill("many");
        ann.sees(dialog, "Enter a whole number, 0 or greater.");
        ann.types("Escape");
        assertThat(ann.at(".head button:focus")).hasText("Scale");
        ann.types("Enter");
        dialog.getByLabel("Tasks").fill("5");
        ann.confirms("mure service scale redis=5", "Start 2 more");
        ann.sees(head, "5 of 5 tasks running");
        tasksAgreeWithTheApi("redis");

        mure("service rm redis");
        ann.seesHeading("There is no service redis.");
        ann.goesTo("#/elsewhere");
        ann.seesHeading("There is no such page.");
    }

    @Test
    void leadsThroughABadDay() {
        create("web", "web:1.9.0", 12,
                "--reserve-memory 512M --reserve-cpu 0.1 --update-canary 2 --update-parallelism 2"
                        + " --update-delay 4s --update-min-healthy 3s --update-order start-first");
        create("checkout", "checkout:2.0", 4, "--update-canary 1 --reserve-memory 1G");
        create("search", "search:5.0", 3, "--reserve-memory 1G");
        create("api", "api:4.2", 6, "--reserve-memory 768M --reserve-cpu 0.1");
        create("cart", "cart:1.4", 3, "--reserve-memory 256M");
        create("db", "db:17", 1, "--reserve-memory 2G");
        create("mailer", "mailer:1.4", 1, "");
        ann.seesHeading("All 7 services are running.");
        create("reports", "api:4.2", 2, "--reserve-memory 4096G");
        mure("service update -d --image checkout:2.1 checkout");
        mure("service update -d --image search:5.1 search");

        plansAndWatchesARollout();
        ann.goesTo("#/");
        ann.sees(ann.row("Broken", "search"), "IndexError: index format 7");
        ann.sees(ann.row("Broken", "reports"), "0/2", "no suitable node");
        ann.sees(ann.row("Waiting for you", "checkout"), "canary");
        ann.seesHeading("2 things are broken, 1 is waiting for you.");
        ann.sees(head, "In use: ");
        ann.photographs("overview");
        ann.findsItAccessible("overview");
        overviewAgreesWithTheApi();

        promotesTheCanary();
        rollsBackTheBrokenImage();
        drainsANode();
    }

    private void plansAndWatchesARollout() {
        ann.at("[data-service=web] a").click();
        ann.presses(head, "Update image");
        dialog.getByLabel("Image").fill("web:1.10.0");
        // The length of a plan's forecast depends on how busy the leader is.
        ann.sees(dialog, "image 1.9.0 → 1.10.0", "1 + 2", "then it waits for you (canary)", "3 + 4", "2 at the peak");
        ann.findsItAccessible("dialog");
        ann.photographs("plan");
        ann.confirms("mure service update --image web:1.10.0 web", "Roll out");
        ann.seesHeading("web is waiting for you at its canary: 2 of 12 run web:1.10.0");
        assertThat(ann.at(".tile.runs")).hasCount(2);
        assertThat(ann.at(".gate.waits")).hasCount(1);
        ann.findsItAccessible("canary");
        ann.presses(head, "Promote");
        ann.confirms("mure rollout promote web", "Promote");
        browser.await(".tile.runs + .tile.runs + .tile.starting");
        assertThat(ann.panel("Rollout")).containsText(Pattern.compile("lane 2.*min-healthy: [12]s left"));
        ann.photographs("rollout");
    }

    private void promotesTheCanary() {
        ann.presses(ann.row("Waiting for you", "checkout"), "Promote");
        ann.sees(dialog, "In this order");
        ann.confirms("mure rollout promote checkout", "Promote");
        ann.sees(ann.row("Running", "checkout"), "2.1");
        assertThat(service("checkout").getRollout().getState()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
    }

    private void rollsBackTheBrokenImage() {
        ann.row("Broken", "search").locator(".status").click();
        ann.seesHeading("search is paused after a failure: 0 of 3 run search:5.1");
        ann.sees(ann.at(".problems"), "non-zero exit (3)", "reading /etc/search/index.yaml");
        ann.findsItAccessible("failure");
        browser.show(Browser.DESKTOP, true);
        ann.photographs("failure");
        browser.show(Browser.DESKTOP, false);
        ann.presses(head, "Roll back");
        ann.sees(dialog, "image 5.1 → 5.0");
        ann.presses(dialog, "Roll back");
        ann.seesHeading("search runs search:5.0");
        assertThat(running("search")).map(TaskView::getImage).hasSize(3).containsOnly("search:5.0");
        tasksAgreeWithTheApi("search");
    }

    private void drainsANode() {
        ann.goesTo("#/");
        ann.sees(ann.row("Running", "web"), "1.10.0");
        ann.at("[data-node=a2] a").click();
        long tasks = running().stream().filter(view -> view.getNodeName().equals("a2")).count();
        ann.seesHeading("a2 is ready, with " + tasks + " tasks");
        ann.sees(ann.panel("Capacity"), "free", "in use");
        ann.findsItAccessible("node");
        ann.presses(head, "Drain");
        ann.sees(dialog, tasks + " tasks have to leave", "To a1");
        ann.confirms("mure node update --availability drain a2", "Drain");
        ann.seesHeading("a2 is drained, with no tasks");
        eventually(() -> assertThat(running()).map(TaskView::getNodeName).doesNotContain("a2"));
        ann.presses(head, "Activate");
        ann.confirms("mure node update --availability active a2", "Activate");
        ann.seesHeading("a2 is ready, with .*");
        assertThat(cluster.control().nodes())
                .allMatch(it -> it.getNode().getAvailability() == Node.Availability.ACTIVE);
        ann.goesTo("#/");
        overviewAgreesWithTheApi();
    }

    @Test
    void steersARolloutByHand() {
        create("cart", "cart:1.4", 3, "--update-delay 1h");
        ann.goesTo("#/services/cart");
        ann.seesHeading("cart runs cart:1.4");
        ann.presses(head, "Restart");
        ann.sees(dialog, "Each task is replaced by an identical one.");
        ann.confirms("mure service update --force cart", "Restart");
        ann.seesHeading("cart is updating to cart:1.4: 1 of 3");

        ann.presses(head, "Pause");
        ann.confirms("mure rollout pause cart", "Pause");
        ann.seesHeading("cart is paused.*: 1 of 3 run cart:1.4");
        mure("rollout set --delay 0s cart");
        ann.presses(head, "Step");
        ann.confirms("mure rollout step cart 1", "Replace 1 more");
        ann.seesHeading("cart .*: 2 of 3 run cart:1.4");
        ann.presses(head, "Resume");
        ann.confirms("mure rollout resume cart", "Resume");
        ann.seesHeading("cart runs cart:1.4");
        assertThat(running("cart")).hasSize(3).allMatch(view -> view.getTask().getRevision() == 2);
    }

    @Test
    void removesANodeThatIsGone() {
        cluster.join("a4");
        ann.goesTo("#/nodes/a4");
        ann.seesHeading("a4 is ready, with no tasks");
        MureProcess gone = cluster.agent("a4");
        gone.kill();
        cluster.forget(gone);
        ann.presses(head, "Remove");
        ann.sees(dialog, "This can't be undone.");
        ann.confirms("mure node rm a4", "Remove permanently");
        assertThat(cluster.control().nodes()).map(it -> it.getNode().getName()).doesNotContain("a4");
    }

    @Test
    void goesOnWithoutTheLeaderThatItTalksTo() {
        create("cart", "cart:1.4", 2, "");
        ManagerNode leader = cluster.awaitLeader();
        try (RunningUi atLeader = RunningUi.start(cluster.cli(leader.host() + "," + cluster.hosts()))) {
            browser.open(atLeader.address());
            ann.seesHeading("1 service is running.");
            browser.evaluate("window.neverReloaded = true");
            leader.kill();
            mure("service scale -d cart=3");
            ann.sees(ann.at("[data-manager=" + cluster.awaitLeader().name() + "]"), "(leader)");
            overviewAgreesWithTheApi();

            ann.at("[data-service=cart] a").click();
            ann.sees(head, "3 of 3 tasks running");
            cluster.follower().kill();
            ann.sees(ann.at(".outage"), "2 of 3 managers", "Showing data from");
            assertThat(head.getByText("Scale")).isDisabled();
            ann.findsItAccessible("outage");
            ann.goesTo("#/");
            browser.await("[data-service=cart][data-count='3/3']");

            cluster.restore();
            assertThat(ann.at(".outage")).hasCount(0);
            ann.at("[data-service=cart] a").click();
            ann.presses(head, "Scale");
            dialog.getByLabel("Tasks").fill("1");
            ann.confirms("mure service scale cart=1", "Stop 2");
            ann.sees(head, "1 of 1 task running");
            assertThat(browser.evaluate("window.neverReloaded")).isEqualTo(true);
        }
        ann.sees(ann.at(".outage"), "'mure ui' is not responding");
    }

    @Test
    void showsAStackInItsOrderAndWhoDidWhat(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("compose.yml"), """
                services:
                  api: {image: "api:4.2", depends_on: [db], deploy: {replicas: 2}, networks: [host]}
                  cart: {image: "cart:1.4", depends_on: [api], networks: [host]}
                  db: {image: "db:17", networks: [host]}
                networks:
                  host: {external: true}
                """);
        MureCli carol = operator("carol", "admin", directory);
        carol.run("stack", "deploy", "--detach", "-c", file.toString(), "shop").succeeded();
        ann.at("[data-stack=shop] a").click();
        ann.seesHeading("shop runs 3 services");
        assertThat(ann.at("[data-service] a")).hasText(new String[]{"shop_db", "shop_api", "shop_cart"});
        ann.sees(ann.panel("Logs"), "shop_db.1@", "shop_cart.1@");
        ann.sees(ann.panel("Last deployment"), "carol");
        ann.findsItAccessible("stack");

        ann.at("nav >> text=Events").click();
        ann.sees(ann.panel("Events"), "shop_db was created");
        carol.run("service", "scale", "-d", "shop_api=3").succeeded();
        ann.sees(ann.at(".events tr:has(.changes)").first(), "shop_api", "replicas 2 → 3", "carol");
        ann.findsItAccessible("events");

        try (RunningUi reader = RunningUi.start(operator("bob", "read-only", directory))) {
            browser.open(reader.address());
            ann.sees(ann.at("header"), "remote", "bob, read-only");
            for (String place : List.of("services/shop_api", "nodes/a1", "stacks/shop")) {
                ann.goesTo("#/" + place);
                ann.seesHeading(place.substring(place.indexOf('/') + 1) + " .*");
                assertThat(ann.at("main button:not(.quiet), a[href^='#/shell'], .revisions button")).hasCount(0);
            }
        }

        Files.writeString(file, Files.readString(file).replace("cart:1.4", "mailer:1.4"));
        carol.run("stack", "deploy", "-c", file.toString(), "--detach=false", "shop").succeeded();
        browser.open(ui.address());
        ann.at("[data-stack=shop] a").click();
        ann.presses(head, "Roll back");
        ann.confirms("mure stack rollback shop", "Roll back");
        eventually(() -> assertThat(running("shop_cart")).map(TaskView::getImage).containsExactly("cart:1.4"));
        carol.run("stack", "rm", "shop").succeeded();
    }

    /** Returns the CLI of a remote user who connects through a context. */
    private MureCli operator(String name, String role, Path directory) throws IOException {
        Path port = directory.resolve("port");
        if (!Files.exists(port)) {
            try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
                Files.writeString(port, Integer.toString(free.getLocalPort()));
            }
            ManagerNode follower = cluster.follower();
            follower.process().terminate();
            cluster.withFlags(follower, "--http-port", Files.readString(port)).process().start();
            cluster.awaitComplete();
        }
        Path certificate = directory.resolve(name + ".pem");
        mure("swarm client-certificate --role " + role + " -o " + certificate + " " + name);
        MureCli user = cluster.cli("").with("MURE_CONFIG", directory.resolve(name).toString());
        user.run("context", "create", "remote", "--host", "tcp://127.0.0.1:" + Files.readString(port), "--cert",
                certificate.toString()).succeeded();
        return user.with("MURE_CONTEXT", "remote");
    }

    @Test
    void hasAShellInATask() {
        create("db", "db:17", 1, "");
        ann.goesTo("#/services/db");
        ann.at("a[aria-label='Shell in db.1']").click();
        String task = running("db").getFirst().getTask().getId();
        ann.sees(ann.at(".shell"), "mure exec -it " + task + " sh");
        ann.presses(ann.at(".shell"), "Open shell");
        Locator screen = ann.at(".screen");
        browser.page().keyboard().type("printf '\\033[31m%s\\033[m\\n' \"<u>$MURE_TASK_ID</u>\"; stty size\n");
        assertThat(screen.locator("span[style*=ansi-1]")).hasText("<u>" + task + "</u>");
        assertThat(screen.locator("div")
                .filter(new Locator.FilterOptions().setHasText(Pattern.compile("^\\d\\d 1\\d\\d$")))).hasCount(1);
        browser.page().keyboard().type("echo $((6 * 7))s; sleep 1000\n");
        ann.sees(screen, "42s");
        ann.findsItAccessible("shell");
        ann.types("Control+c");
        browser.page().keyboard().type("exit 7\n");
        ann.sees(ann.at(".shell"), "Exited with code 7.");

        ann.presses(ann.at(".shell"), "Reopen");
        browser.page().keyboard().type("echo process $$.\n");
        assertThat(screen).containsText(Pattern.compile("process \\d+\\."));
        long process = Long.parseLong(screen.innerText().replaceAll("(?s).*process (\\d+)\\..*", "$1"));
        ann.goesTo("#/");
        eventually(() -> assertThat(ProcessHandle.of(process)).as("the shell of a page that was left").isEmpty());
    }

    @Test
    void showsMarkupAsText() {
        cluster.cli().run("service", "create", "-d", "--name", "odd", "--label", "note=" + MARKUP, "--env",
                "GREETING=" + MARKUP, "markup:1").succeeded();
        cluster.cli().run("node", "update", "--label-add", "rack=" + MARKUP, "a1").succeeded();
        ann.sees(ann.row("Broken", "odd"), MARKUP);
        hasNoMarkup();
        ann.goesTo("#/services/odd");
        ann.sees(ann.at(".problems"), MARKUP);
        ann.sees(ann.panel("Logs"), MARKUP);
        ann.sees(ann.panel("Configuration"), "note=" + MARKUP);
        hasNoMarkup();
        ann.goesTo("#/nodes/a1");
        ann.sees(ann.panel("Host"), "rack=" + MARKUP);
        hasNoMarkup();
        // This is not a valid service name, but a link can still contain it.
        ann.goesTo("#/services/" + MARKUP.replace("/", "%2F"));
        ann.sees(ann.at("h1"), MARKUP);
        hasNoMarkup();
        mure("node update --label-rm rack a1");
    }

    private void hasNoMarkup() {
        assertThat(ann.at("main :is(img, u)").count()).isZero();
    }

    @Test
    void showsNothingWithoutTheKey() {
        browser.evaluate("localStorage.clear()");
        browser.open(ui.address().replaceAll("#.*", "#key=guessed"));
        ann.seesHeading("The web UI requires its access key.");
    }
}
