package dev.mure.manager.operations.stack;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.compose.ComposeProject;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.DeployStackRequest;
import dev.mure.v1.RolloutState;
import dev.mure.v1.ServiceSpec;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the deployment of env files to a service that has their lines literally, as after a move from Swarm. */
class RawVariablesTest extends DeployerFixture {
    private static final String RAW = "[{path: db.env, format: raw}]";
    private static final String QUOTED = "PASSWORD=\"s3cret\"";

    private final Path directory;

    RawVariablesTest(@TempDir Path directory) {
        this.directory = directory;
    }

    @ParameterizedTest
    @ValueSource(strings = {QUOTED, "PASSWORD='s3cret'", "PASSWORD=s3cret # old", "PASSWORD=s3cret ",
        "PASSWORD=s3cret$$1", "PASSWORD=s3cret${A}"})
    void refusesToReplaceAVariableThatEqualsItsLine(String line) throws Exception {
        deploy(RAW, line);

        assertThatThrownBy(() -> deploy("db.env", line)).isInstanceOf(RejectedException.class)
                .hasMessageContainingAll("service shop_db: env_file would change PASSWORD", "db.env", "format: raw",
                        "'mure service update --env-add PASSWORD=VALUE shop_db'")
                .hasMessageNotContaining("s3cret");
        assertThat(deploy(RAW, line)).containsExactly(line);
    }

    @Test
    void protectsAStoppedServiceToo() throws Exception {
        deploy(RAW, QUOTED);
        shop.updateManually("db", StackScenario.replicas(0));

        assertThatThrownBy(() -> deploy("db.env", QUOTED)).hasMessageContaining("would change PASSWORD");
    }

    @Test
    void treatsADeployCertificateAlike() throws Exception {
        deploy(RAW, QUOTED);

        assertThatThrownBy(() -> deployFromCi(request("db.env", QUOTED))).hasMessageContaining("would change PASSWORD");
        assertThat(deployFromCi(request("db.env", "PASSWORD='new'")).getRolloutIndex()).isPositive();
    }

    @Test
    void acceptsTheFileOnceTheServiceIsCorrected() throws Exception {
        deploy(RAW, QUOTED);
        shop.updateManually("db", RawVariablesTest::withoutQuotes).advance(60);

        assertThat(deploy("db.env", QUOTED)).containsExactly("PASSWORD=s3cret");
    }

    @Test
    void acceptsANewServiceAndAnEditedLine() throws Exception {
        assertThat(deploy("db.env", QUOTED)).containsExactly("PASSWORD=s3cret");
        deploy(RAW, QUOTED);

        assertThat(deploy("db.env", "PASSWORD='\"s3cret\"'")).containsExactly(QUOTED);
        assertThat(deploy("db.env", "PASSWORD=\"new\"")).containsExactly("PASSWORD=new");
    }

    @Test
    void neverRefusesARollback() throws Exception {
        deploy("db.env", QUOTED);
        deploy(RAW, QUOTED);

        shop.rollBack();
        shop.runToEnd();

        assertThat(variables()).containsExactly("PASSWORD=s3cret");
    }

    private static ServiceSpec.Builder withoutQuotes(ServiceSpec.Builder spec) {
        spec.getTaskBuilder().getContainerBuilder().setEnv(0, "PASSWORD=s3cret");
        return spec;
    }

    private DeployStackRequest.Builder request(String envFile, String line) throws IOException {
        Files.writeString(directory.resolve("db.env"), line);
        Files.writeString(directory.resolve("compose.yml"), "services: {db: {image: db:1, env_file: " + envFile + "}}");
        ComposeProject project = ComposeProject.load(new ComposeProject.Input(Optional.of("shop"), List.of(),
                InputStream.nullInputStream(), Map.of(), directory, List.of(), List.of(), true));
        return DeployStackRequest.newBuilder().setStack(project.stack("shop"))
                .addAllEnvFileLines(project.envFileLines("shop"));
    }

    /** Returns the service's variables after the deployment. */
    private List<String> deploy(String envFile, String line) throws IOException, RejectedException {
        shop.decide(new DeployStack(request(envFile, line).build(), Map.of(), shop::nextId, ""));
        assertThat(shop.runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
        return variables();
    }

    private List<String> variables() {
        return shop.spec("db").getTask().getContainer().getEnvList();
    }
}
