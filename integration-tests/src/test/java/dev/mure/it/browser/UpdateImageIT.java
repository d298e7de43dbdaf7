package dev.mure.it.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.microsoft.playwright.Locator;
import dev.mure.it.SharedCluster;
import dev.mure.it.SharedEngine;
import dev.mure.it.docker.DockerEngine;
import dev.mure.it.docker.PrivateRegistry;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import dev.mure.v1.TaskState;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Drives the web UI's Update image against a real registry that moves a tag, refuses, hangs and is down. */
@Tag("long")
@Tag("images")
class UpdateImageIT {

    @RegisterExtension
    @Order(1)
    static final SharedEngine ENGINE = new SharedEngine();

    @RegisterExtension
    @Order(2)
    static final SharedCluster SHARED =
            SharedCluster.ofDocker(new ClusterShape(1, 0, true), () -> ENGINE.get().socket());

    @Test
    void rollsOutOnlyADigestThatItHasShown() throws IOException {
        assumeTrue(Browser.isInstalled() || "required".equals(System.getProperty("mure.browser")),
                "needs chromium and node");
        assumeTrue(PrivateRegistry.isInstalled() || DockerEngine.isRequired(), "docker-registry is not installed");
        try (PrivateRegistry registry = PrivateRegistry.start();
                RunningUi ui = RunningUi.start(SHARED.get().cli());
                Browser browser = Browser.start()) {
            String app = registry.name() + "/team/app:";
            registry.push(ENGINE.get(), "redis:3.0.6", app + 1);
            MureCli user = SHARED.get().cli().with("DOCKER_CONFIG", registry.dockerConfigDirectory());
            user.run("service", "create", "--name", "app", "--update-monitor", "1s", "--with-registry-auth", app + 1)
                    .succeeded();
            String first = runningDigests().getFirst();
            UiDriver driver = new UiDriver(browser);
            Locator dialog = driver.locator("dialog");
            browser.open(ui.address());
            driver.row("Running", "app").locator("a").click();

            driver.click(driver.locator(".head"), "Update image");
            assertRefused(driver, "Nothing would change.");
            driver.click(dialog, "Cancel");

            registry.push(ENGINE.get(), "redis:3.0.7", app + 1);
            driver.click(driver.locator(".head"), "Update image");
            String moved = shownDigest(driver);
            driver.confirm("mure service update --image " + app + "1 app", "Roll out");
            awaitRelease(driver, "app:1", 2);
            assertThat(runningDigests()).singleElement().asString().startsWith(moved).isNotEqualTo(first);

            registry.push(ENGINE.get(), "redis:bad", app + 2);
            driver.click(driver.locator(".head"), "Update image");
            dialog.locator("input").fill(app + 2);
            String bad = shownDigest(driver);
            registry.push(ENGINE.get(), "redis:3.0.6", app + 2);
            driver.click(dialog, "Roll out");
            driver.assertShows(dialog, "Modified concurrently");
            assertThat(first).startsWith(shownDigest(driver)).doesNotStartWith(bad);
            assertThat(SHARED.get().control().service("app").getRevision()).isEqualTo(2);
            driver.confirm("mure service update --image " + app + "2 app", "Roll out");
            awaitRelease(driver, "app:2", 3);
            assertThat(runningDigests()).containsExactly(first);

            driver.click(driver.locator(".head"), "Update image");
            dialog.locator("input").fill(app + "missing");
            assertRefused(driver, "No such image: " + app + "missing");
            registry.replaceUser("you");
            dialog.locator("input").fill(app + 3);
            assertRefused(driver, "refuses " + app + "3 to the login of me");

            registry.pause();
            dialog.locator("input").fill(app + 4);
            assertRefused(driver, app + "4 could not be looked up");
            browser.screenshot(Path.of("target", "seen", "registry-hangs.png"));
            registry.stop();
            dialog.locator("input").fill(app + 5);
            assertRefused(driver, app + "5 could not be looked up");
            dialog.locator("input").fill(app + 2);
            assertRefused(driver, app + "2 could not be looked up");

            // A digest needs no lookup.
            dialog.locator("input").fill(app + "1@" + first);
            assertThat(first).startsWith(shownDigest(driver));
            assertThat(SHARED.get().control().service("app").getRevision()).isEqualTo(3);
            assertThat(browser.drainErrors()).isEmpty();
        }
    }

    /** Waits for a plan that can be submitted, and returns the start of its digest. */
    private static String shownDigest(UiDriver driver) {
        assertThat(driver.locator("dialog button.main")).isEnabled();
        return Pattern.compile("sha256:[0-9a-f]{12}").matcher(driver.locator("dialog .plan").innerText()).results()
                .findFirst().orElseThrow().group();
    }

    private static void assertRefused(UiDriver driver, String reason) {
        driver.assertShows(driver.locator("dialog .plan[aria-busy=false]"), reason);
        assertThat(driver.locator("dialog button.main")).isDisabled();
    }

    private static void awaitRelease(UiDriver driver, String image, int revision) {
        driver.assertShows(driver.panel("Revisions").locator("li").first(), revision + " current, stable");
        driver.assertHeading("app runs " + image);
    }

    private static List<String> runningDigests() {
        return SHARED.get().control().tasks("app").stream().map(view -> view.getTask().getStatus())
                .filter(status -> status.getState() == TaskState.TASK_STATE_RUNNING)
                .map(status -> status.getContainer().getImageDigest()).toList();
    }
}
