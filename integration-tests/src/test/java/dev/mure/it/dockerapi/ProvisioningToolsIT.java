package dev.mure.it.dockerapi;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.SharedCluster;
import dev.mure.it.docker.HostImages;
import dev.mure.it.traffic.EngineHosts;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import dev.mure.testing.ThirdPartyTools;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests that unmodified OpenTofu and Ansible are idempotent against Mure: a second run changes nothing. */
@Tag("long")
@Tag("docker-api")
class ProvisioningToolsIT {

    private static final EngineHosts HOSTS = new EngineHosts("m1");

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.of(ClusterShape.of(1, 0), HOSTS::start, HOSTS::network);

    @TempDir
    Path directory;

    @BeforeAll
    static void startAgent() {
        HostImages.createBusybox(HOSTS.engine("m1").api());
        HOSTS.shareMounts("m1");
        SHARED.get().join("m1");
    }

    @Test
    void openTofuPlansNoChangesAfterAnApply() throws IOException {
        String tofu = ThirdPartyTools.program("tofu") + " -chdir=" + directory;
        // With a filesystem mirror as the only installation method, no registry is contacted.
        Path settings = Files.writeString(directory.resolve("tofurc"), """
                provider_installation {
                  filesystem_mirror { path = "%s" }
                }
                """.formatted(ThirdPartyTools.file("plugins")));
        MureCli shell = shell().with("TF_CLI_CONFIG_FILE", settings.toString()).with("CHECKPOINT_DISABLE", "1")
                .with("TF_CLI_ARGS", "-no-color");
        copyResource("main.tf");
        shell.type(tofu + " init").succeeded();

        for (String release : new String[]{"1", "2"}) {
            MureCli releaseShell = shell.with("TF_VAR_release", release);
            releaseShell.type(tofu + " apply -auto-approve").succeeded();
            assertThat(releaseShell.type(tofu + " plan -detailed-exitcode").succeeded()).contains("No changes.");
        }

        assertThat(shell.type(tofu + " destroy -auto-approve").succeeded()).contains("5 destroyed");
    }

    @Test
    void ansibleChangesNothingOnItsSecondRun() throws IOException {
        String play =
                ThirdPartyTools.program("ansible-playbook") + " --diff -i localhost, -e ansible_python_interpreter="
                        + ThirdPartyTools.program("python") + " " + copyResource("playbook.yml");
        MureCli shell = shell().with("ANSIBLE_HOME", directory.toString())
                .with("ANSIBLE_REMOTE_TEMP", directory.toString()).with("LC_ALL", "C.UTF-8");

        assertThat(shell.type(play).succeeded()).contains("ok=5 ", "changed=5 ");
        assertThat(shell.type(play).succeeded()).contains("ok=5 ", "changed=0 ");
    }

    private static MureCli shell() {
        return SHARED.get().cli()
                .with("DOCKER_HOST", "unix://" + SHARED.get().manager("m1").dataDir().resolve("docker.sock"));
    }

    private Path copyResource(String name) throws IOException {
        Path file = directory.resolve(name);
        try (InputStream in = Objects.requireNonNull(getClass().getResourceAsStream(name))) {
            Files.copy(in, file);
        }
        return file;
    }
}
