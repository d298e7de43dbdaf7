package dev.mure.it.browser;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.microsoft.playwright.Locator;
import dev.mure.it.SharedCluster;
import dev.mure.it.security.SshServer;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Drives a web UI that reaches its manager through the system's ssh and a real sshd. */
@Tag("long")
@Tag("clients")
class UiOverSshIT {

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofProcesses(new ClusterShape(1, 0, true));

    @Test
    void servesStreamsActionsAndAShellAndOutlastsItsConnection(@TempDir Path directory) throws IOException {
        assumeTrue(Browser.isInstalled() || "required".equals(System.getProperty("mure.browser")),
                "needs chromium and node");
        ClusterHarness cluster = SHARED.get();
        Path output = Files.writeString(directory.resolve("output"), "first line\n");
        cluster.images().add("app:1", "exec tail -f " + output);
        cluster.cli().run("service", "create", "-d", "--name", "web", "app:1").succeeded();
        String address = SshServer.address(cluster.awaitLeader());
        try (SshServer ssh = new SshServer(directory);
                RunningUi ui = RunningUi.start(ssh.addTo(cluster.cli(address)));
                Browser browser = Browser.start()) {
            UiDriver driver = new UiDriver(browser);
            browser.open(ui.address());
            driver.row("Running", "web").locator("a").click();
            driver.assertShows(driver.panel("Logs"), "first line");
            assertThat(ssh.logins()).isEqualTo(1);

            ssh.sessions().forEach(ProcessHandle::destroyForcibly);
            Files.writeString(output, "second line\n", StandardOpenOption.APPEND);
            driver.assertShows(driver.panel("Logs"), "second line");
            assertThat(driver.panel("Logs").innerText()).containsOnlyOnce("first line");

            Locator dialog = driver.locator("dialog");
            driver.click(driver.locator(".head"), "Scale");
            dialog.locator("input").fill("2");
            driver.click(dialog, "Start 1 more");
            driver.assertShows(driver.locator(".head"), "2 of 2 tasks running");

            driver.locator("a[aria-label='Shell in web.1']").click();
            driver.click(driver.locator(".shell"), "Open shell");
            browser.page().keyboard().type("echo $((6 * 7))s\n");
            driver.assertShows(driver.locator(".screen"), "42s");
            assertThat(ssh.logins()).as("one more after the connection was lost").isEqualTo(2);

            ssh.stop();
            driver.assertShows(driver.locator(".shell"), "the connection to the command was lost");
            driver.assertShows(driver.locator(".outage"), "ssh://manager");
            browser.screenshot(Path.of("target", "seen", "ssh-lost.png"));
            assertThat(browser.drainErrors()).isEmpty();
        }
    }
}
