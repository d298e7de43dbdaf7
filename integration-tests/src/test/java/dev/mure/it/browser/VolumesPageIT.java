package dev.mure.it.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Route;
import dev.mure.it.SharedCluster;
import dev.mure.it.SharedEngine;
import dev.mure.it.docker.HostImages;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import java.time.Instant;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Drives the web UI's volumes page. It has its own cluster, because only containers have volumes. */
@Tag("long")
@Tag("volumes")
class VolumesPageIT {

    /** States that need several engines, and that do not last. */
    private static final String VOLUMES_ON_SEVERAL_NODES = """
            {"volumes": [
              {"volume": {"name": "shop_uploads"}, "nodes": [{"id": "1", "name": "n1", "users": ["shop_web.1"]}],
               "move": {"activity": "copying to n3, pass 2"}},
              {"volume": {"name": "shop_dbdata"}, "backups": {"newest": "NEWEST"},
               "nodes": [{"id": "1", "name": "n1", "outdated": true}, {"id": "2", "name": "n2", "users": ["shop_db.1"]}]},
              {"volume": {"name": "wiki_pages"},
               "backups": {"newest": "NEWEST", "problem": {"overdue": true, "message": "node n4 is down"}},
               "nodes": [{"id": "4", "name": "n4", "state": "NODE_STATE_DOWN", "users": ["wiki_app.1"]}]},
              {"volume": {"name": "old_data"}, "backups": {"newest": "NEWEST"}}
            ]}
            """;

    @RegisterExtension
    @Order(1)
    static final SharedEngine ENGINE = new SharedEngine();

    @RegisterExtension
    @Order(2)
    static final SharedCluster SHARED =
            SharedCluster.ofDocker(new ClusterShape(1, 0, true), () -> ENGINE.get().socket());

    @Test
    void showsVolumesWithTheirBackupsAndStartsOne() {
        assumeTrue(Browser.isInstalled() || "required".equals(System.getProperty("mure.browser")),
                "needs chromium and node");
        HostImages.createBusybox(ENGINE.get().api());
        MureCli mure = SHARED.get().cli();
        try (Browser browser = Browser.start(); RunningUi ui = RunningUi.start(mure)) {
            UiDriver driver = new UiDriver(browser);
            browser.open(ui.address());
            driver.locator("nav >> text=Volumes").click();
            driver.assertHeading("No volumes yet.");

            mure.type("mure service create -d --no-resolve-image --name db --mount source=data,target=/data bb:1")
                    .succeeded();
            Locator data = driver.locator("[data-volume=data]");
            driver.assertShows(data, SHARED.get().awaitLeader().name(), "db.1", "never");

            mure.type("mure volume update data --backup-schedule @yearly --backup-before missing").succeeded();
            driver.click(data, "Back up now: data");
            driver.confirm("mure volume backup data", "Back up now");
            driver.assertShows(data, "never", "The last backup failed: ");
            driver.assertHeading("1 volume needs attention.");
            driver.locator("nav >> text=Events").click();
            driver.assertShows(driver.panel("Events"), "volume data is being backed up", "data had a failed backup: ");

            drainKeepsTheWarningAboutData(driver, SHARED.get().awaitLeader().name());

            driver.locator("nav >> text=Volumes").click();
            String volumes =
                    VOLUMES_ON_SEVERAL_NODES.replace("NEWEST", Instant.now().minusSeconds(3 * 3600 + 600).toString());
            browser.page().route("**/ListVolumes",
                    route -> route.fulfill(new Route.FulfillOptions().setBody(volumes)));
            driver.assertShows(driver.locator("[data-volume]").first(), "wiki_pages", "n4 is down", "Overdue");
            driver.assertShows(driver.locator("[data-volume=shop_dbdata]"), "outdated copy on n1", "3 h ago");
            driver.assertShows(driver.locator("[data-volume=shop_uploads]"), "Moving: copying to n3, pass 2");
            assertThat(driver.locator("[data-volume=shop_uploads] button")).isDisabled();
            driver.assertShows(driver.locator("[data-volume=old_data]"), "on no node", "unused");
            driver.assertAccessible("volumes");
            assertThat(browser.drainErrors()).isEmpty();
        }
    }

    private static void drainKeepsTheWarningAboutData(UiDriver driver, String node) {
        driver.navigate("#/nodes/" + node);
        Locator head = driver.locator(".head");
        driver.assertShows(head, "No problems.");
        driver.click(head, "Drain");
        driver.assertShows(driver.locator("dialog"), "After the drain, it would report: its data (data) is on " + node);
        driver.confirm("mure node update --availability drain " + node, "Drain");
        driver.assertHeading(node + " is drained, with no tasks");

        // Opens the page again, so that the warning is not left over from the time when the task was stopping.
        driver.navigate("#/");
        driver.locator(".lines [data-node=" + node + "] a").click();
        driver.assertShows(driver.locator(".problems"), "some data exists only there");
        assertThat(head).not().containsText("No problems.");
    }
}
