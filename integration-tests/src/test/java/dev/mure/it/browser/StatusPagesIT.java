package dev.mure.it.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Route;
import dev.mure.it.SharedCluster;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the web UI's headings and counts follow the cluster, and where its search leads. */
@Tag("long")
@Tag("clients")
class StatusPagesIT {

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofProcesses(new ClusterShape(1, 0, true));

    private static Browser browser;
    private static RunningUi ui;

    private final ClusterHarness cluster = SHARED.get();
    private UiDriver driver;

    @BeforeAll
    static void start() {
        assumeTrue(Browser.isInstalled() || "required".equals(System.getProperty("mure.browser")),
                "needs chromium and node");
        for (String image : List.of("app:1", "app:2")) {
            SHARED.get().images().add(image, "exec sleep 1000");
        }
        SHARED.get().images().add("crash:1", "echo 'no database'; exit 3");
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
        driver = new UiDriver(browser);
        browser.open(ui.address());
    }

    @AfterEach
    void tearDown() {
        cluster.reset();
        assertThat(browser.drainErrors()).isEmpty();
    }

    private void mure(String commandLine) {
        cluster.cli().run(commandLine.split(" ")).succeeded();
    }

    @Test
    void countsTheTasksOfARevisionUntilTheyHaveStopped(@TempDir Path directory) throws IOException {
        Path release = directory.resolve("release");
        cluster.images().add("slow:1", "trap '' TERM; until [ -e " + release + " ]; do sleep 0.2; done");
        mure("service create -d --name slow --replicas 2 --stop-grace-period 1h slow:1");
        driver.navigate("#/services/slow");
        driver.assertShows(driver.panel("Revisions"), "stable", "2 tasks");

        mure("service scale -d slow=0");
        driver.assertHeading("slow is scaled to 0");
        driver.assertShows(driver.locator(".head"), "2 more still running");
        Files.createFile(release);

        assertThat(driver.locator(".head")).not().containsText("still running");
        assertThat(driver.panel("Revisions")).not().containsText("task");
    }

    @Test
    void anAbortIsNoFailureAndHidesNoLaterCrash() {
        String stack =
                "services: {web: {image: '%s', network_mode: host, deploy: {replicas: 2, update_config: {monitor: 1s}},"
                        + " x-mure: {update-canary: 1}}}";
        cluster.cli().withInput(stack.formatted("app:1")).run("stack", "deploy", "-c", "-", "shop").succeeded();
        cluster.cli().withInput(stack.formatted("app:2")).run("stack", "deploy", "-d", "-c", "-", "shop").succeeded();
        Locator web = driver.row("Waiting for you", "shop_web");
        driver.assertShows(web, "the first slots are done");

        mure("service scale -d shop_web=0");
        driver.assertShows(web, "no task runs the new revision");
        assertThat(web.locator("button")).hasCount(0);
        mure("service scale -d shop_web=2");
        driver.navigate("#/services/shop_web");
        driver.assertHeading("shop_web is waiting for you at its canary: 1 of 2 run app:2");

        mure("rollout abort shop_web");
        driver.navigate("#/");
        driver.assertShows(driver.locator("[data-stack=shop]:has(.dot.runs)"), "rolled back");
        assertThat(driver.locator("[data-stack=shop]")).not().containsText("failed");
        driver.navigate("#/stacks/shop");
        driver.assertHeading("shop was rolled back");
        driver.assertShows(driver.locator("[data-deployment='2']"), "rolled back");

        mure("service update -d --image crash:1 shop_web");
        driver.assertHeading("shop was rolled back, and has 1 broken service");
        driver.assertShows(driver.locator(".problem").first(), "shop_web", "non-zero exit (3)");
        driver.assertAccessible("stack-after-rollback");
        mure("stack rm shop");
    }

    @Test
    void enterOpensTheServiceThatServesAnAddress() {
        mure("service create -d --replicas 0 --name site --domain name=shop.example.test,target=80,tls=off app:1");
        mure("service create -d --replicas 0 --name api2 --domain name=shop.example.test,path=/api,target=80,tls=off app:1");
        driver.assertShows(driver.panel("Stopped"), "site", "api2");
        List<Route> delayed = new ArrayList<>();
        browser.page().route("**/ListDomains", delayed::add);

        driver.locator("#find").fill("http://shop.example.test/cart?x=1");
        driver.press("Enter");
        browser.page().waitForCondition(() -> !delayed.isEmpty());
        delayed.getFirst().resume();
        browser.page().unroute("**/ListDomains");
        driver.assertHeading("site is scaled to 0");

        driver.locator("#find").fill("shop.example.test/api/items");
        driver.assertShows(driver.locator(".head"), "Enter opens api2.");
        browser.screenshot(Path.of("target", "seen", "search.png"));
        driver.press("Enter");
        driver.assertHeading("api2 is scaled to 0");
    }

    @Test
    void aShellTakesQuotesAndOutlastsASearch() {
        mure("service create -d --name db app:1");
        driver.navigate("#/services/db");
        driver.locator("a[aria-label='Shell in db.1']").click();
        Locator form = driver.locator(".shell");
        form.locator("input").fill("sh -c \"echo a  b");
        driver.assertShows(form, "Close the quote");
        assertThat(form.locator("button")).isDisabled();
        form.locator("input").fill("sh -c \"echo 'a' b; read word; echo got $word\"");
        driver.click(form, "Open shell");
        Locator screen = driver.locator(".screen");
        driver.assertShows(screen, "a b");

        driver.locator("#find").fill("d");
        assertThat(driver.locator("[data-service=db]")).isVisible();
        assertThat(screen).isHidden();
        driver.press("Escape");

        assertThat(browser.page()).hasTitle("A shell in db.1 · mure");
        screen.click();
        browser.page().keyboard().type("more\n");
        driver.assertShows(screen, "a b", "got more");
    }
}
