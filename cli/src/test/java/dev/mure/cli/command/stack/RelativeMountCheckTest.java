package dev.mure.cli.command.stack;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.v1.CheckHostPathsRequest;
import dev.mure.v1.CheckHostPathsResponse;
import dev.mure.v1.GetSwarmStatusResponse;
import dev.mure.v1.HostPathResult;
import dev.mure.v1.NodeSample;
import dev.mure.v1.PlanStackRequest;
import dev.mure.v1.PlanStackResponse;
import dev.mure.v1.StackSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class RelativeMountCheckTest extends TestWithManager {
    private static final String SERVICE = """
            name: shop
            services:
              web:
                image: web:1
                deploy: {placement: {constraints: [node.role==worker]}}
            """;

    @BeforeEach
    void stubLeader() throws IOException {
        manager.respond("GetSwarmStatus", GetSwarmStatusResponse.getDefaultInstance());
        manager.respond("PlanStack", PlanStackResponse.getDefaultInstance());
        Files.writeString(directory.resolve("nginx.conf"), "worker_processes 1;");
    }

    private CliRun plan(String yaml) throws IOException {
        Path file = Files.writeString(directory.resolve("compose.yml"), yaml);
        return mure("stack", "deploy", "--plan", "-c", file.toString());
    }

    private void stubResults(HostPathResult... results) {
        manager.respond("CheckHostPaths", CheckHostPathsResponse.newBuilder().addAllResults(List.of(results)).build());
    }

    private static HostPathResult missingOn(int count, String... names) {
        return HostPathResult.newBuilder()
                .setMissing(NodeSample.newBuilder().setCount(count).addAllNames(List.of(names))).build();
    }

    @Test
    void printsConfigsThatWorkInPlaceOfTheMounts() throws IOException {
        Path script = Files.writeString(directory.resolve("a $b: c.sh"), "exit 0");
        Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------"));
        stubResults(missingOn(12, "n2", "n3"), missingOn(1, "n2"));

        String err = plan(SERVICE + """
                    volumes:
                      - ./nginx.conf:/etc/nginx/nginx.conf:ro
                      - {type: bind, source: "./a $$b: c.sh", target: /start.sh}
                      - /srv:/srv
                configs:
                  nginx_conf: {external: true}
                """).err();

        assertThat(err).contains("compose.yml:7: services.web.volumes: " + directory.resolve("nginx.conf")
                + " is missing on n2, n3 and 10 more: replace the mount with the lines below");
        assertThat(CheckHostPathsRequest.parseFrom(manager.bodies("CheckHostPaths").getFirst()).getChecksList())
                .hasSize(2).allMatch(check -> check.getConstraintsList().equals(List.of("node.role==worker")));
        String pasted = err.substring(err.indexOf("  web:\n") + "  web:\n".length());
        assertThat(plan(SERVICE + pasted).err()).isEmpty();
        StackSpec stack = PlanStackRequest.parseFrom(manager.bodies("PlanStack").getLast()).getDeployment().getStack();
        assertThat(stack.getConfigsList()).map(config -> config.getName() + '=' + config.getData().toStringUtf8())
                .containsExactly("shop_a_b_c_sh=exit 0", "shop_nginx_conf_2=worker_processes 1;");
        assertThat(stack.getServices(0).getSpec().getTask().getContainer().getConfigsList())
                .map(config -> config.getFile().getName() + ' ' + Integer.toOctalString(config.getFile().getMode()))
                .containsExactly("/etc/nginx/nginx.conf 444", "/start.sh 555");
    }

    @Test
    void offersNoConfigForADirectoryOrAVolume() throws IOException {
        Files.createDirectory(directory.resolve("html"));
        stubResults(missingOn(1, "n2"), HostPathResult.newBuilder()
                .setUnchecked(NodeSample.newBuilder().setCount(1).addNames("n3")).build());

        CliRun run = plan(SERVICE + """
                    volumes: ["./html:/html:ro", "data:/data:ro"]
                volumes:
                  data: {driver_opts: {type: none, o: bind, device: ./data}}
                """);

        assertThat(run.exitCode()).isEqualTo(ExitCode.OK);
        assertThat(run.err()).hasLineCount(2).contains("/html is missing on n2: copy it there",
                "/data could not be checked on n3: create it there");
    }

    @Test
    void advisesAConstraintInsteadOfACopyForASourceThatIsWritten() throws IOException {
        Files.createDirectory(directory.resolve("data"));
        HostPathResult onN1 = missingOn(1, "n2").toBuilder()
                .setHolders(NodeSample.newBuilder().setCount(1).addNames("n1")).build();
        stubResults(onN1, onN1, missingOn(2, "n1", "n2"));

        String err = plan(SERVICE + "    volumes:\n    - ./data:/a\n    - ./data:/b:ro\n    - ./new:/c").err();

        assertThat(err).hasLineCount(3).doesNotContain("copy it", "create it").contains(
                "/data is missing on n2: keep the service on n1 with the constraint node.hostname==n1",
                "/new is missing on n1, n2: keep its data on one node");
    }

    @Test
    void isSilentIfEveryNodeHasTheSource() throws IOException {
        stubResults(HostPathResult.getDefaultInstance());

        assertThat(plan(SERVICE + "    volumes: [./nginx.conf:/nginx.conf]"))
                .isEqualTo(new CliRun(ExitCode.OK, "", ""));
    }
}
