package dev.mure.it.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.microsoft.playwright.Locator;
import dev.mure.it.SharedCluster;
import dev.mure.lab.ClusterShape;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Reads the plans of a real cluster, in the web UI and on the command line. */
@Tag("long")
@Tag("clients")
class PlansUiIT {

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofProcesses(ClusterShape.of(1, 1));

    @TempDir
    Path directory;

    private static String mure(String commandLine) {
        return SHARED.get().cli().run(commandLine.split(" ")).succeeded();
    }

    private void deploy(int replicas) throws IOException {
        Path file = Files.writeString(directory.resolve("compose.yaml"), """
                services:
                  web:
                    image: app:1
                    deploy: {replicas: %d, update_config: {monitor: 1s}}
                """.formatted(replicas));
        mure("stack deploy -c " + file + " shop");
    }

    @Test
    void plansShowWhatWouldHappenAndNothingMore() throws IOException {
        assumeTrue(Browser.isInstalled() || "required".equals(System.getProperty("mure.browser")),
                "needs chromium and node");
        for (String image : new String[]{"app:1", "app:2"}) {
            SHARED.get().images().add(image, "trap 'exit 0' TERM; while true; do sleep 3 & wait; done");
        }
        deploy(1);
        deploy(3);
        mure("service create --name idle --replicas 0 app:1");
        mure("service create --name api --replicas 3 --update-canary 1 --update-monitor 1s app:1");
        mure("service update --detach --image app:2 api");

        assertThat(mure("stack rollback --plan shop")).contains("    replicas: 3 -> 1\n    removes: slots 3, 2\n");
        assertThat(mure("service restart --plan idle")).contains("no task would be replaced", "  restart\n");

        try (Browser browser = Browser.start(); RunningUi ui = RunningUi.start(SHARED.get().cli())) {
            UiDriver driver = new UiDriver(browser);
            Locator head = driver.locator(".head");
            Locator dialog = driver.locator("dialog[open]");
            browser.open(ui.address());

            Locator row = driver.row("Waiting for you", "api");
            driver.assertShows(row, "promote revision 2 (app:2)");
            driver.click(row, "Promote");
            driver.assertShows(dialog, "The release is revision 2, app:2.", "In this order");
            driver.screenshot("plan-promote");
            driver.press("Escape");

            driver.navigate("#/services/api");
            driver.click(head, "Scale");
            dialog.getByLabel("Tasks").fill("5");
            driver.assertShows(dialog, "replicas 3 → 5");
            assertThat(dialog).not().containsText("In this order");
            dialog.getByLabel("Tasks").fill("0");
            driver.assertShows(dialog, "replicas 3 → 0");
            assertThat(dialog).not().containsText("Extra tasks");
            driver.press("Escape");

            driver.navigate("#/stacks/shop");
            driver.assertShows(head, "shop");
            driver.click(head, "Roll back");
            driver.assertShows(dialog, "replicas: 3 → 1", "removes: slots 3, 2");
            driver.screenshot("plan-stack-rollback");
            driver.press("Escape");

            driver.navigate("#/services/idle");
            driver.assertShows(head, "idle");
            driver.click(head, "Restart");
            driver.assertShows(dialog, "The service has no tasks to restart.");
            assertThat(dialog.locator("button.main")).isDisabled();
            assertThat(browser.drainErrors()).isEmpty();
        }
    }
}
