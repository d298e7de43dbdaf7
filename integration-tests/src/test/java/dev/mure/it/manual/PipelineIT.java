package dev.mure.it.manual;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.SharedCluster;
import dev.mure.it.SharedEngine;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.FreePorts;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureCli;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands of docs/pipelines.md on a real engine, and then what a team does next. */
@Tag("long")
@Tag("security")
class PipelineIT {

    private static final String DOCKERFILE = """
            FROM scratch
            COPY root /
            COPY release /
            CMD ["/busybox", "sh", "-c", "trap exit TERM; /busybox cat /release; /busybox sleep 3600 & wait"]
            """;
    /** The number of steps that the admin takes before CI's first one. */
    private static final int ADMIN_STEPS = 7;

    @RegisterExtension
    @Order(1)
    static final SharedEngine ENGINE = new SharedEngine();

    @RegisterExtension
    @Order(2)
    static final SharedCluster SHARED = SharedCluster.ofDocker(ClusterShape.of(1, 1), () -> ENGINE.get().socket());

    private final ClusterHarness cluster = SHARED.get();

    @Test
    void productionKeepsThePromotedBuildWhileStagingMovesOn(@TempDir Path project) throws IOException {
        String address = openATcpPort();
        MureCli admin = cluster.cli().with("DOCKER_HOST", "unix://" + ENGINE.get().socket()).with("MANAGER", address);
        Files.writeString(project.resolve("Dockerfile"), DOCKERFILE);
        Files.writeString(project.resolve("release"), "first\n");
        // Busybox and the libraries that it needs, if any.
        admin.type("cd " + project + " && mkdir root && cp /bin/busybox root"
                + " && for file in $(ldd /bin/busybox | grep -o '/[^ ]*'); do cp --parents $file root; done")
                .succeeded();
        List<ManualStep> steps =
                new ArrayList<>(ManualPage.of("pipelines.md").only("From staging to production").steps());
        steps.add(ADMIN_STEPS, new ManualStep("echo second >release", List.of()));

        ManualShell.run(admin, project, steps);

        assertThat(release(admin, "production")).isEqualTo("second\n");
        MureCli production = cluster.cli(address).with("MURE_CERT", project.resolve("production.pem").toString());
        run(production, project, "mure stack rollback production");
        run(admin, project, "mure stack deploy --plan --exit-code -c staging.yml staging");

        run(admin, project, "echo third >release && MURE_HOST=$MANAGER MURE_CERT=staging.pem"
                + " mure stack deploy --build -c staging.yml staging");
        run(admin, project, "mure image prune --force && mure service update --force --env-add A=1 production_api");
        assertThat(release(admin, "staging")).isEqualTo("third\n");
        assertThat(release(admin, "production")).isEqualTo("first\n");

        assertThat(run(admin, project, "mure stack ls")).containsPattern("production +1 +production_api");
        assertThat(run(admin, project, "mure explain --check production && mure explain production"))
                .contains("service production_api was changed by hand: env A");
        run(admin, project, "mure stack export production >export.yml"
                + " && mure stack deploy --plan --exit-code -c export.yml production");
        run(admin, project, "mure stack export staging >export.yml && docker tag $(docker build -q --label moved=yes .)"
                + " api:staging && mure image push api:staging"
                + " && mure stack deploy --plan --exit-code -c export.yml staging");
        assertThat(project.resolve("export.yml")).content().contains("api:staging@sha256:").doesNotContain("x-mure");
    }

    private static String run(MureCli cli, Path project, String command) {
        return cli.startTyping("cd " + project + " && " + command).await(ClusterHarness.CONVERGENCE_TIMEOUT)
                .succeeded();
    }

    private static String release(MureCli cli, String stack) {
        return cli.run("exec", stack + "_api", "/busybox", "cat", "/release").succeeded();
    }

    private String openATcpPort() {
        int port = FreePorts.next();
        ManagerNode manager = cluster.leader();
        manager.process().terminate();
        cluster.withFlags(manager, "--http-port", Integer.toString(port)).process().start();
        cluster.awaitReady();
        return "tcp://127.0.0.1:" + port;
    }
}
