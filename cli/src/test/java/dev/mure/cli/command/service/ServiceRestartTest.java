package dev.mure.cli.command.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.v1.GetSwarmStatusResponse;
import dev.mure.v1.PlanUpdateResponse;
import dev.mure.v1.RestartSlotRequest;
import dev.mure.v1.RestartSlotResponse;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class ServiceRestartTest extends TestWithManager {

    @Test
    void restartsOneSlotWithARequestId() throws IOException {
        manager.respond("RestartSlot", RestartSlotResponse.getDefaultInstance());

        assertThat(mure("service", "restart", "-d", "redis.2")).isEqualTo(new CliRun(ExitCode.OK, "redis.2\n", ""));

        RestartSlotRequest request = RestartSlotRequest.parseFrom(manager.bodies("RestartSlot").getFirst());
        assertThat(request.getSlot()).isEqualTo("redis.2");
        assertThat(request.getRequest().getId()).isNotEmpty();
        assertThat(manager.bodies("UpdateService")).isEmpty();
    }

    @Test
    void saysThatARestartIsUnderWay() {
        manager.respond("RestartSlot", RestartSlotResponse.newBuilder().setUnchanged(true).build());

        assertThat(mure("service", "restart", "-d", "redis.2"))
                .isEqualTo(new CliRun(ExitCode.OK, "redis.2\n", "mure: redis.2 is getting a new task already\n"));
    }

    @Test
    void aPlanDoesNotRestartASlot() {
        manager.respond("PlanRollout", PlanUpdateResponse.getDefaultInstance()).respond("GetSwarmStatus",
                GetSwarmStatusResponse.getDefaultInstance());

        assertThat(mure("service", "restart", "--plan", "redis.2")).isEqualTo(
                new CliRun(ExitCode.OK, "The task of redis.2 would be replaced by an identical one.\n", ""));
        assertThat(manager.bodies("RestartSlot")).isEmpty();
    }
}
