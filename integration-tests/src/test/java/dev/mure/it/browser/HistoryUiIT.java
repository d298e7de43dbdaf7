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

/** Reads the histories and the events of a real cluster after rollbacks, in the web UI and on the command line. */
@Tag("long")
@Tag("clients")
class HistoryUiIT {

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofProcesses(ClusterShape.of(1, 1));

    @TempDir
    Path directory;

    private static String mure(String commandLine) {
        return SHARED.get().cli().run(commandLine.split(" ")).succeeded();
    }

    private void deploy(String image, String key) throws IOException {
        Path file = Files.writeString(directory.resolve("compose.yaml"), """
                services:
                  web:
                    image: %s
                    environment: {API_KEY: %s}
                    deploy: {update_config: {monitor: 1s}, rollback_config: {monitor: 1s}}
                """.formatted(image, key));
        mure("stack deploy -c " + file + " shop");
    }

    @Test
    void historiesAndEventsSayWhatHappened() throws IOException {
        assumeTrue(Browser.isInstalled() || "required".equals(System.getProperty("mure.browser")),
                "needs chromium and node");
        for (String image : new String[]{"app:1", "app:2"}) {
            SHARED.get().images().add(image, "trap 'exit 0' TERM; while true; do sleep 3 & wait; done");
        }
        deploy("app:1", "first");
        deploy("app:2", "first");
        mure("stack rollback shop");
        deploy("app:2", "hunter2");
        mure("service rollback shop_web");
        mure("service restart shop_web");
        mure("service restart shop_web.1");
        mure("node update --label-add zone=a a1");
        mure("secret create pw " + Files.writeString(directory.resolve("pw"), "hunter2"));

        assertThat(mure("stack history shop")).contains("Changes: shop_web: image app:1 -> app:2, env API_KEY\n");
        assertThat(mure("events --since 1h --until 0s"))
                .contains("changed=env API_KEY, image.new=app:2, image.old=app:1",
                        "restart=true, revision.new=4, revision.old=1", "restart=true, slot=1", "changed=label zone")
                .doesNotContain("hunter2");

        try (Browser browser = Browser.start(); RunningUi ui = RunningUi.start(SHARED.get().cli())) {
            UiDriver driver = new UiDriver(browser);
            browser.open(ui.address());
            driver.navigate("#/stacks/shop");
            driver.assertShows(driver.locator("[data-deployment='3']"), "shop_web: image app:1 → app:2, env API_KEY");
            driver.assertAccessible("history-deployments");

            driver.navigate("#/services/shop_web");
            Locator revisions = driver.panel("Revisions").locator("ol > li");
            driver.assertShows(revisions.first(), "restart, current", "after revision 1");
            assertThat(revisions.first().locator(".changes")).hasCount(0);
            driver.assertShows(revisions.nth(1), "image 1 → 2", "API_KEY");
            driver.assertAccessible("history-revisions");

            driver.navigate("#/events");
            Locator rows = driver.locator(".events tbody tr:not(.day)");
            driver.assertShows(driver.panel("Events"), "shop_web was restarted", "changed label zone");
            driver.assertAccessible("history-events");
            browser.emulate(Browser.PHONE_WIDTH, false);
            assertThat(rows.first().locator("td:visible").nth(1)).hasText("secret pw was created");
            driver.locator("[aria-label='Filter the events']").fill("revision 1 → 3");
            assertThat(rows).hasCount(1);
            driver.assertShows(rows, "image app:1 → app:2", "changed env API_KEY");
            assertThat(browser.drainErrors()).isEmpty();
        }
    }
}
