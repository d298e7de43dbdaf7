package dev.mure.cli.command.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.v1.GetUnlockKeyResponse;
import dev.mure.v1.RequestId;
import dev.mure.v1.RotateDataKeyRequest;
import dev.mure.v1.RotateDataKeyResponse;
import dev.mure.v1.RotateUnlockKeyRequest;
import dev.mure.v1.RotateUnlockKeyResponse;
import dev.mure.v1.SetAutolockRequest;
import dev.mure.v1.SetAutolockResponse;
import java.io.IOException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SwarmUnlockTest extends TestWithManager {

    private static final String UNLOCK_INSTRUCTIONS = """
            To unlock a swarm manager after it restarts, run the `mure swarm unlock`
            command and provide the following key:

                MUREKEY-1-k

            Remember to store this key in a password manager, since without it you
            will not be able to restart the manager.
            """;

    @BeforeEach
    void stubRotations() {
        manager.respond("RotateUnlockKey", RotateUnlockKeyResponse.newBuilder().setIndex(7).build());
        manager.respond("RotateDataKey", RotateDataKeyResponse.newBuilder().setDataKeyId(2).setIndex(7).build());
    }

    private void stubUnlockKey(String key) {
        manager.respond("GetUnlockKey", GetUnlockKeyResponse.newBuilder().setUnlockKey(key).build());
    }

    private void stubAutolock(boolean changed) {
        manager.respond("SetAutolock", SetAutolockResponse.newBuilder().setChanged(changed).setIndex(7).build());
    }

    @Test
    void printsUnlockInstructions() {
        stubUnlockKey("MUREKEY-1-k");
        assertThat(mure("swarm", "unlock-key")).isEqualTo(new CliRun(ExitCode.OK, UNLOCK_INSTRUCTIONS, ""));
        assertThat(mure("swarm", "unlock-key", "-q")).isEqualTo(new CliRun(ExitCode.OK, "MUREKEY-1-k\n", ""));
    }

    @Test
    void rotatesTheKeyFirst() throws IOException {
        stubUnlockKey("MUREKEY-1-k");
        assertThat(mure("swarm", "unlock-key", "--rotate")).isEqualTo(
                new CliRun(ExitCode.OK, "Successfully rotated manager unlock key.\n\n" + UNLOCK_INSTRUCTIONS, ""));
        assertThat(RotateUnlockKeyRequest.parseFrom(manager.bodies("RotateUnlockKey").getFirst())).isEqualTo(
                RotateUnlockKeyRequest.newBuilder().setRequest(RequestId.newBuilder().setId("request-1")).build());
        assertThat(mure("swarm", "unlock-key", "-q", "--rotate"))
                .isEqualTo(new CliRun(ExitCode.OK, "MUREKEY-1-k\n", ""));
    }

    @Test
    void failsIfNoUnlockKeyIsSet() {
        stubUnlockKey("");
        assertThat(mure("swarm", "unlock-key")).isEqualTo(
                new CliRun(ExitCode.FAILURE, "", "mure: no unlock key is set\n"));
    }

    @Test
    void turnsAutolockOnAndShowsTheKey() throws IOException {
        stubUnlockKey("MUREKEY-1-k");
        stubAutolock(true);
        assertThat(mure("swarm", "update", "--autolock"))
                .isEqualTo(new CliRun(ExitCode.OK, "Swarm updated.\n" + UNLOCK_INSTRUCTIONS, ""));
        assertThat(SetAutolockRequest.parseFrom(manager.bodies("SetAutolock").getFirst()).getEnabled()).isTrue();
    }

    @Test
    void turnsAutolockOff() throws IOException {
        stubUnlockKey("MUREKEY-1-k");
        stubAutolock(true);
        assertThat(mure("swarm", "update", "--autolock=false"))
                .isEqualTo(new CliRun(ExitCode.OK, "Swarm updated.\n", ""));
        assertThat(SetAutolockRequest.parseFrom(manager.bodies("SetAutolock").getFirst()).getEnabled()).isFalse();
        assertThat(manager.bodies("GetUnlockKey")).isEmpty();
    }

    @Test
    void showsNoKeyIfNothingChanged() {
        stubUnlockKey("MUREKEY-1-k");
        stubAutolock(false);
        assertThat(mure("swarm", "update", "--autolock=true"))
                .isEqualTo(new CliRun(ExitCode.OK, "Swarm updated.\n", ""));
    }

    @Test
    void rotatesTheDataKey() throws IOException {
        assertThat(mure("swarm", "update", "--rotate-data-key"))
                .isEqualTo(new CliRun(ExitCode.OK, "Swarm updated.\n", ""));
        assertThat(RotateDataKeyRequest.parseFrom(manager.bodies("RotateDataKey").getFirst()).getRequest().getId())
                .isEqualTo("request-1");
    }

    @Test
    void updateWithoutFlagsIsAUsageError() {
        CliRun run = mure("swarm", "update");
        assertThat(run.exitCode()).isEqualTo(ExitCode.WRONG_USAGE);
        assertThat(run.err())
                .startsWith("mure: nothing to change: give --autolock, --cert-expiry, --host-access,"
                        + " --log-retention,");
        assertThat(manager.requests()).isEmpty();
    }
}
