package dev.mure.it.services;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mure.it.ObservedService;
import dev.mure.it.SharedCluster;
import dev.mure.it.SharedEngine;
import dev.mure.it.docker.DockerEngine;
import dev.mure.it.docker.PrivateRegistry;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import dev.mure.node.Architecture;
import dev.mure.node.Platform;
import dev.mure.v1.Task;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the checks of images that are built for another architecture or declare volumes or a health check, both from a
 * real registry and loaded locally.
 */
@Tag("long")
@Tag("images")
class ImageChecksIT {

    /** No emulator handles this architecture, so the test also works on a host with emulators installed. */
    private static final String FOREIGN_ARCHITECTURE = "sparc64";
    private static final String NATIVE_ARCHITECTURE = Architecture.normalize(Platform.architecture());
    private static final int ELF_MACHINE_OFFSET = 18;

    @RegisterExtension
    @Order(1)
    static final SharedEngine ENGINE = new SharedEngine();

    @RegisterExtension
    @Order(2)
    static final SharedCluster SHARED = SharedCluster.ofDocker(ClusterShape.of(1, 1), () -> ENGINE.get().socket());

    private static PrivateRegistry registry;

    @TempDir
    private Path directory;

    @BeforeAll
    static void startRegistry() {
        assumeTrue(PrivateRegistry.isInstalled() || DockerEngine.isRequired(), "docker-registry is not installed");
        registry = PrivateRegistry.start();
    }

    @AfterAll
    static void stopRegistry() {
        if (registry != null) {
            registry.close();
        }
    }

    @Test
    void rejectsAForeignArchitectureImageWithoutStoppingTasks() throws IOException {
        loadImage("foreign:1", FOREIGN_ARCHITECTURE);
        String pushed = registry.name() + "/team/foreign:1";
        registry.push(ENGINE.get(), "foreign:1", pushed);
        user().run("service", "create", "--name", "good", "redis:3.0.6").succeeded();
        ObservedService good = new ObservedService(SHARED.get(), "good");
        List<Task> before = good.tasks();

        for (String command : List.of("mure service update --plan --image foreign:1 good",
                "mure service update --with-registry-auth --image " + pushed + " good",
                "docker service update --with-registry-auth --image " + pushed + " good")) {
            CliResult rejected = user().type(command);
            assertThat(rejected.exitCode()).as(rejected.toString()).isEqualTo(1);
            assertThat(rejected.err()).contains(
                    "is for linux/" + FOREIGN_ARCHITECTURE + ", but the nodes are linux/" + NATIVE_ARCHITECTURE);
        }
        assertThat(good.tasks()).isEqualTo(before);

        user().run("service", "create", "--detach", "--no-resolve-image", "--restart-delay", "1h", "--name", "bad",
                "foreign:1").succeeded();
        new ObservedService(SHARED.get(), "bad").awaitTask("one has failed",
                task -> task.getStatus().getLastOutputCount() > 0);
        assertThat(user().run("explain", "bad").out())
                .contains("exec format error: the image is for linux/" + FOREIGN_ARCHITECTURE + ", the node is linux/"
                        + NATIVE_ARCHITECTURE)
                .contains("build the image and its programs for linux/" + NATIVE_ARCHITECTURE);
        user().run("service", "rm", "good", "bad").succeeded();
    }

    @Test
    void warnsAboutAnUnmountedVolumeUntilTheAdviceIsFollowed() throws IOException {
        loadImage("store:1", NATIVE_ARCHITECTURE);
        String pushed = registry.name() + "/team/store:1";
        registry.push(ENGINE.get(), "store:1", pushed);
        String create = " service create --detach --name local --stop-grace-period 1s ";
        for (String client : List.of("mure", "docker")) {
            CliResult refused = user().type(client + create + "--mount source=dat,target=/date store:1");
            assertThat(refused.exitCode()).as(refused.toString()).isNotZero();
            assertThat(refused.err()).contains("VOLUME /data", "dat is mounted at /date: did you mean /data?");
        }
        CliResult created = user().type("mure" + create + "store:1");
        created.succeeded();
        assertThat(created.err()).contains("the image declares VOLUME /data");

        user().run("service", "create", "--name", "unchecked", "--no-resolve-image", "--stop-grace-period", "1s",
                "store:1").succeeded();
        String advice = user().run("service", "inspect", "--pretty", "unchecked").succeeded().lines()
                .filter(line -> line.contains("VOLUME /data")).findFirst().orElseThrow();
        CliResult fixed = user().type(
                "mure service update --detach " + advice.substring(advice.indexOf("--mount-add")) + " unchecked");
        fixed.succeeded();
        assertThat(fixed.err()).isEmpty();
        assertThat(user().run("service", "inspect", "--pretty", "unchecked").succeeded()).doesNotContain("Warnings");

        CliResult planned = user().withInput("services: {db: {image: '" + pushed + "', network_mode: host}}")
                .run("stack", "deploy", "--plan", "--with-registry-auth", "-c", "-", "shop");
        planned.succeeded();
        assertThat(planned.err()).contains("service shop_db: the image declares VOLUME /data", "\"db-data:/data\"");
        user().run("service", "rm", "local", "unchecked").succeeded();
    }

    @Test
    void aJobIsStoppedByAnInheritedCheckAndWithoutItOnlyByItsTimeout() throws IOException {
        loadImage("server:1", NATIVE_ARCHITECTURE, """
                "Healthcheck":{"Test":["CMD","/sleep","invalid"],"Interval":100000000,"Retries":1}""");

        CliResult created = user().run("service", "create", "--name", "migrate", "--mode", "replicated-job",
                "--restart-condition", "none", "--stop-grace-period", "1s", "server:1", "/sleep", "3000");
        assertThat(created.err()).contains("inherits the image's HEALTHCHECK", "the image's HEALTHCHECK failed");
        assertThat(user().run("explain", "migrate").out()).contains("mure service update --no-healthcheck migrate");

        CliResult updated = user().run("service", "update", "--no-healthcheck", "--job-timeout", "2s", "migrate");
        assertThat(updated.exitCode()).as(updated.toString()).isNotZero();
        assertThat(updated.err()).contains("job failed: timed out after 2s").doesNotContain("HEALTHCHECK");
        user().run("service", "rm", "migrate").succeeded();
    }

    private static MureCli user() {
        return SHARED.get().cli().with("DOCKER_CONFIG", registry.dockerConfigDirectory())
                .with("DOCKER_HOST", "unix://" + SHARED.get().awaitLeader().dataDir().resolve("mure.sock"));
    }

    private void loadImage(String name, String architecture) throws IOException {
        loadImage(name, architecture, "\"Volumes\":{\"/data\":{}}");
    }

    /**
     * Loads an image with a sleeping busybox. For the foreign architecture, also patches the ELF header.
     *
     * @param config further members of the image's config, in JSON
     */
    private void loadImage(String name, String architecture, String config) throws IOException {
        byte[] executable = Files.readAllBytes(Path.of("/bin/busybox"));
        if (architecture.equals(FOREIGN_ARCHITECTURE)) {
            executable[ELF_MACHINE_OFFSET] = (byte) 0xfe;
        }
        Files.write(directory.resolve("sleep"), executable);
        Files.writeString(directory.resolve("manifest.json"), """
                [{"Config":"config.json","RepoTags":["%s"],"Layers":["layer.tar"]}]""".formatted(name));
        Files.writeString(directory.resolve("config.json"), """
                {"architecture":"%s","os":"linux","config":{"Cmd":["/sleep","3600"],%s},
                 "rootfs":{"type":"layers","diff_ids":["sha256:LAYER"]}}""".formatted(architecture, config));
        SHARED.get().cli().with("DOCKER_HOST", "unix://" + ENGINE.get().socket()).type("""
                set -e; cd '%s'; chmod +x sleep
                tar -chf layer.tar sleep $(ldd /bin/busybox | grep -o '/[^ ]*')
                sed -i "s/LAYER/$(sha256sum layer.tar | cut -c1-64)/" config.json
                tar -c manifest.json config.json layer.tar | docker load""".formatted(directory)).succeeded();
    }
}
