package dev.mure.cli.command.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.FakeTime;
import dev.mure.cli.testing.SampleViews;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.CreateServiceResponse;
import dev.mure.v1.FailureKind;
import dev.mure.v1.GetServiceResponse;
import dev.mure.v1.PauseCause;
import dev.mure.v1.RegistryLogin;
import dev.mure.v1.RolloutFailure;
import dev.mure.v1.RolloutState;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests {@code --with-registry-auth}. */
class RegistryAuthTest extends TestWithManager {

    private static final String IMAGE = "127.0.0.1:5000/web:1";
    private static final RegistryLogin LOGIN = RegistryLogin.newBuilder()
            .setRegistry("127.0.0.1:5000")
            .setUsername("me")
            .setPassword("pass")
            .build();

    @BeforeEach
    void stubResponses() throws IOException {
        manager.respond("CreateService",
                CreateServiceResponse.newBuilder().setId(SampleViews.REDIS_ID).addWarnings("take care").build());
        writeDockerConfig("{\"auths\": {\"127.0.0.1:5000\": {\"auth\": \"bWU6cGFzcw==\"}}}");
    }

    private void writeDockerConfig(String text) throws IOException {
        Files.writeString(directory.resolve("config.json"), text);
    }

    private CliRun mureWithLogins(String... arguments) {
        return CliRun.of(Map.of("MURE_HOST", manager.address(), "DOCKER_CONFIG", directory.toString()), new FakeTime(),
                arguments);
    }

    @Test
    void createSendsTheUsersLogin() throws IOException {
        CliRun run = mureWithLogins("service", "create", "-d", "--with-registry-auth", IMAGE);
        assertThat(run).isEqualTo(new CliRun(ExitCode.OK, SampleViews.REDIS_ID + "\n", "mure: take care\n"));
        assertThat(CreateServiceRequest.parseFrom(manager.bodies("CreateService").getLast()).getRegistryLogin())
                .isEqualTo(LOGIN);
    }

    @Test
    void sendsNoLoginWithoutTheFlag() throws IOException {
        mureWithLogins("service", "create", "-d", IMAGE);
        assertThat(CreateServiceRequest.parseFrom(manager.bodies("CreateService").getLast()).hasRegistryLogin())
                .isFalse();
    }

    /** The flag alone counts as a change, because it renews the login. */
    @Test
    void updateSendsTheLoginForTheCurrentImage() throws IOException {
        var service = SampleViews.redis().toBuilder();
        service.getSpecBuilder().getTaskBuilder().getContainerBuilder().setImage(IMAGE);
        manager.respond("GetService", GetServiceResponse.newBuilder().setService(service).build());
        manager.respond("UpdateService", UpdateServiceResponse.newBuilder().setId(SampleViews.REDIS_ID)
                .setEffect(UpdateServiceResponse.Effect.UNCHANGED).build());
        assertThat(mureWithLogins("service", "update", "-d", "--with-registry-auth", "redis"))
                .isEqualTo(new CliRun(ExitCode.OK, "redis\n", ""));
        assertThat(UpdateServiceRequest.parseFrom(manager.bodies("UpdateService").getLast()).getRegistryLogin())
                .isEqualTo(LOGIN);
    }

    /** As {@code mure explain} advises, a new login retries the pull that the registry rejected. */
    @ParameterizedTest
    @CsvSource({"FAILURE, IMAGE, false", "FAILURE, APPLICATION, true", "REQUEST, IMAGE, true", "CANARY, NONE, true"})
    void aNewLoginResumesOnlyARolloutPausedByAnImageFailure(String cause, String failure, boolean keepPaused)
            throws IOException {
        var service = SampleViews.redis().toBuilder()
                .setRevision(2).setRollout(SampleViews.rollout(RolloutState.ROLLOUT_STATE_PAUSED, "paused").toBuilder()
                        .setPauseCause(PauseCause.valueOf("PAUSE_CAUSE_" + cause))
                        .setFailure(
                                RolloutFailure.newBuilder().setKind(FailureKind.valueOf("FAILURE_KIND_" + failure))));
        service.getSpecBuilder().getTaskBuilder().getContainerBuilder().setImage(IMAGE);
        manager.respond("GetService", GetServiceResponse.newBuilder().setService(service).build());
        manager.respond("UpdateService", UpdateServiceResponse.newBuilder().setId(SampleViews.REDIS_ID)
                .setEffect(UpdateServiceResponse.Effect.RESUMED).build());
        mureWithLogins("service", "update", "-d", "--with-registry-auth", "redis");
        assertThat(UpdateServiceRequest.parseFrom(manager.bodies("UpdateService").getLast()).getKeepPaused())
                .isEqualTo(keepPaused);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            {}  | no login for registry 127.0.0.1:5000: run 'docker login 127.0.0.1:5000' first; nothing was changed
            {   | config.json: it is not a valid Docker config file
            {"credsStore": "gone"} | the credential helper docker-credential-gone is not installed: install it
            """)
    void reportsAnUnavailableLoginInOneLine(String config, String expected) throws IOException {
        writeDockerConfig(config);
        CliRun run = mureWithLogins("service", "create", "-d", "--with-registry-auth", IMAGE);
        assertThat(run.exitCode()).isEqualTo(ExitCode.FAILURE);
        assertThat(run.err()).startsWith("mure: ").contains(expected).hasLineCount(1);
        assertThat(manager.bodies("CreateService")).isEmpty();
    }
}
