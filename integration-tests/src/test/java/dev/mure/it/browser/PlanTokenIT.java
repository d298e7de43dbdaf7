package dev.mure.it.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Route;
import dev.mure.it.SharedCluster;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.v1.ServiceSpec;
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

/** Lets a second person change a service or a stack between a plan and its write. */
@Tag("long")
@Tag("clients")
class PlanTokenIT {

    private static final String REFUSAL = "Modified concurrently. Nothing was applied";

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofProcesses(ClusterShape.of(3, 1));

    private static Browser browser;
    private static RunningUi ui;

    private final ClusterHarness cluster = SHARED.get();
    private UiDriver driver;
    private Locator dialog;
    private Locator submit;

    @BeforeAll
    static void start() {
        assumeTrue(Browser.isInstalled() || "required".equals(System.getProperty("mure.browser")),
                "needs chromium and node");
        for (String image : List.of("app:1", "app:2", "app:3")) {
            SHARED.get().images().add(image, "trap 'exit 0' TERM; while true; do sleep 60 & wait; done");
        }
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
        dialog = driver.locator("dialog");
        submit = dialog.locator("button.main");
        browser.open(ui.address());
    }

    @AfterEach
    void tearDown() {
        browser.page().unrouteAll();
        cluster.reset();
        assertThat(browser.drainErrors()).isEmpty();
    }

    private CliResult run(String commandLine) {
        return cluster.cli().run(commandLine.split(" "));
    }

    private String mure(String commandLine) {
        return run(commandLine).succeeded();
    }

    private void create(int replicas, String flags) {
        mure("service create -q --name s --update-monitor 1s --rollback-monitor 1s --replicas " + replicas + flags
                + " app:1");
    }

    private void openDialog(String route, String button) {
        driver.navigate("#/" + route);
        driver.click(driver.locator(".head"), button);
    }

    private ServiceSpec spec(String service) {
        return cluster.control().service(service).getSpec();
    }

    private String image(String service) {
        return spec(service).getTask().getContainer().getImage();
    }

    @Test
    void theSecondOfTwoRollbacksIsRefused() {
        create(1, "");
        mure("service update -q --image app:2 s");
        openDialog("services/s", "Roll back");
        driver.assertShows(dialog, "Rolls back to revision 1");

        mure("service rollback -q s");
        submit.click();

        driver.assertShows(dialog, REFUSAL, "Rolls back to revision 2, which undoes the previous rollback");
        assertThat(image("s")).isEqualTo("app:1");

        mure("service rm s");
        submit.click();
        driver.assertShows(dialog.locator(".plan"), "service s not found");
        assertThat(submit).isDisabled();
    }

    @Test
    void aPromotionReleasesOnlyTheCanaryThatItsPlanShowed() {
        create(3, " --update-canary 1");
        run("service update -q --image app:2 s");
        openDialog("services/s", "Promote");
        assertThat(submit).isEnabled();

        run("service update -q --image app:3 s");
        submit.click();

        driver.assertShows(dialog, REFUSAL);
        assertThat(cluster.control().service("s").getRollout().getPromoted()).isFalse();
        driver.click(dialog, "Cancel");
        openDialog("services/s", "Step");
        dialog.getByLabel("Slots").fill("99");
        driver.confirm("mure rollout step s 99", "Replace 2 more");
        driver.assertHeading("s runs app:3");
    }

    @Test
    void theSecondOfTwoRollbacksOfAStackIsRefused(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("compose.yml");
        for (String image : List.of("app:1", "app:2", "app:3")) {
            Files.writeString(file, "services: {web: {image: '" + image + "', deploy: {update_config: {monitor: 1s},"
                    + " rollback_config: {monitor: 1s}}}}");
            mure("stack deploy --detach=false -c " + file + " shop");
        }
        openDialog("stacks/shop", "Roll back");
        driver.assertShows(dialog, "Returns to deployment 2");

        mure("stack rollback --detach=false shop");
        submit.click();

        driver.assertShows(dialog, REFUSAL, "Returns to deployment 1");
        assertThat(image("shop_web")).isEqualTo("app:2");
        mure("stack rm shop");
    }

    @Test
    void nothingIsSubmittedUntilTheNewPlanIsShown() {
        create(2, "");
        openDialog("services/s", "Scale");
        dialog.getByLabel("Tasks").fill("0.5");
        driver.assertShows(dialog, "Enter a whole number");
        assertThat(submit).hasText("Scale");
        dialog.getByLabel("Tasks").fill("3");
        assertThat(submit).hasText("Start 1 more");
        mure("service scale -d s=5");
        List<Route> plans = new ArrayList<>();
        browser.page().route("**/PlanUpdate", plans::add);
        List<String> writes = new ArrayList<>();
        browser.page().route("**/UpdateService", route -> {
            writes.add(route.request().postData());
            route.resume();
        });

        driver.press("Enter");
        driver.assertShows(dialog, REFUSAL, "Loading the plan");
        driver.press("Enter");
        browser.page().waitForCondition(() -> !plans.isEmpty());
        // Clicks at the moment when the new plan appears, as the second half of a double click would.
        dialog.evaluate("""
                element => new MutationObserver((_, observer) => {
                  observer.disconnect();
                  element.querySelector('form').requestSubmit();
                }).observe(element.querySelector('.plan'), { childList: true, characterData: true, subtree: true })""");
        plans.getFirst().resume();

        driver.assertShows(dialog, "The service has 5 tasks, and will have 3.");
        assertThat(submit).isEnabled();
        assertThat(writes).singleElement().asString().contains("planToken");
        assertThat(spec("s").getReplicated().getReplicas()).isEqualTo(5);
        driver.confirm("mure service scale s=3", "Stop 2");
        assertThat(spec("s").getReplicated().getReplicas()).isEqualTo(3);
    }

    @Test
    void aRetryAfterALostResponseAndAKilledLeaderGetsItsFirstOutcome() {
        create(1, "");
        mure("service update -q --image app:2 s");
        openDialog("services/s", "Roll back");
        browser.page().route("**/RollbackService", route -> {
            route.fetch();
            route.abort();
        });
        submit.click();
        driver.assertShows(dialog, "is not responding");
        assertThat(image("s")).isEqualTo("app:1");

        browser.page().unrouteAll();
        cluster.leader().kill();
        cluster.awaitLeader();
        driver.confirm("mure service rollback s", "Roll back");

        assertThat(image("s")).isEqualTo("app:1");
    }

    @Test
    void aScriptPassesThePrintedToken() {
        create(1, "");
        String scaling = tokenOf("service scale --plan s=2");
        String restart = tokenOf("service restart --plan s.1");
        mure("service scale -d s=3");

        CliResult refused = run("service scale -d --plan-token " + scaling + " s=2");

        assertThat(refused.exitCode()).isEqualTo(1);
        assertThat(refused.err()).contains("modified concurrently");
        assertThat(spec("s").getReplicated().getReplicas()).isEqualTo(3);
        mure("service restart -d --plan-token " + restart + " s.1");
    }

    private String tokenOf(String plan) {
        String lastLine = mure(plan).lines().toList().getLast();
        assertThat(lastLine).startsWith("Plan token: ");
        return lastLine.substring("Plan token: ".length());
    }
}
