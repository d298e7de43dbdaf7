package dev.mure.cli.command.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.SampleViews;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.v1.GetServiceResponse;
import dev.mure.v1.GlobalMode;
import dev.mure.v1.PlanUpdateResponse;
import dev.mure.v1.RemoveServiceRequest;
import dev.mure.v1.RemoveServiceResponse;
import dev.mure.v1.RemovedSlots;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ServiceScaleTest extends TestWithManager {

    @Test
    void changesOnlyTheReplicas() throws IOException {
        manager.respond("GetService", GetServiceResponse.newBuilder().setService(SampleViews.redis()).build()).respond(
                "UpdateService",
                UpdateServiceResponse.newBuilder().setId(SampleViews.REDIS_ID).build());

        assertThat(mure("service", "scale", "-d", "redis=5", "web=0")).isEqualTo(
                new CliRun(ExitCode.OK, "redis scaled to 5\nweb scaled to 0\n", ""));

        UpdateServiceRequest request = UpdateServiceRequest.parseFrom(manager.bodies("UpdateService").getFirst());
        assertThat(request.getSpec().getReplicated().getReplicas()).isEqualTo(5);
        assertThat(request.getSpec().toBuilder().setReplicated(SampleViews.redisSpec().getReplicated()).build())
                .isEqualTo(SampleViews.redisSpec());
    }

    @Test
    void aPlanNamesTheSlotsAndChangesNothing() {
        manager.respond("GetService", GetServiceResponse.newBuilder().setService(SampleViews.redis()).build())
                .respond("PlanUpdate", PlanUpdateResponse.newBuilder()
                        .setEffect(UpdateServiceResponse.Effect.SPEC_CHANGED).addDifferences("replicas: 3 -> 1")
                        .setRemovedSlots(RemovedSlots.newBuilder().addNumbers(3).addNumbers(2).setCount(2).setAtOnce(1))
                        .build());

        assertThat(mure("service", "scale", "--plan", "redis=1", "web=3")).isEqualTo(new CliRun(ExitCode.OK, """
                redis:
                The service would change; no task would be replaced for it.

                Differences:
                  replicas: 3 -> 1

                Removes: slots 3, 2 (1 at a time)
                web:
                Nothing would change.
                """, ""));
        assertThat(manager.bodies("UpdateService")).isEmpty();
    }

    @Test
    void printsTheManagersWarnings() {
        manager.respond("GetService", GetServiceResponse.newBuilder().setService(SampleViews.redis()).build())
                .respond("UpdateService", UpdateServiceResponse.newBuilder().setId(SampleViews.REDIS_ID)
                        .addWarnings("the 5 replicas do not share volume data").build());

        assertThat(mure("service", "scale", "-d", "redis=5")).isEqualTo(new CliRun(ExitCode.OK, "redis scaled to 5\n",
                "mure: service redis: the 5 replicas do not share volume data\n"));
    }

    @Test
    void sendsNothingIfTheReplicaCountIsUnchanged() {
        manager.respond("GetService", GetServiceResponse.newBuilder().setService(SampleViews.redis()).build());

        assertThat(mure("service", "scale", "-d", "redis=3"))
                .isEqualTo(new CliRun(ExitCode.OK, "redis scaled to 3\n", ""));
        assertThat(manager.bodies("UpdateService")).isEmpty();
    }

    @Test
    void continuesAfterAnUnknownService() {
        manager.reject("GetService", 404, "not_found", "service nosuch not found")
                .respond("GetService", GetServiceResponse.newBuilder().setService(SampleViews.redis()).build())
                .respond("UpdateService", UpdateServiceResponse.newBuilder().setId(SampleViews.REDIS_ID).build());

        assertThat(mure("service", "scale", "-d", "nosuch=1", "redis=2"))
                .isEqualTo(
                        new CliRun(ExitCode.FAILURE, "redis scaled to 2\n", "mure: service nosuch not found\n"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "redis=abc|invalid value \"abc\" for the replicas of redis: expected a whole number from 0 to 100000",
        "redis=-1|invalid value \"-1\" for the replicas of redis: expected a whole number from 0 to 100000",
        "redis|invalid value \"redis\" for SERVICE=REPLICAS: expected a service and its number of tasks, for example web=3",
        "=3|invalid value \"=3\" for SERVICE=REPLICAS: expected a service and its number of tasks, for example web=3"
    })
    void reportsAUsageErrorBeforeChangingAnything(String argument, String message) {
        assertThat(mure("service", "scale", "web=1", argument))
                .isEqualTo(
                        new CliRun(ExitCode.WRONG_USAGE, "",
                                "mure: " + message + "; see 'mure service scale --help'\n"));
        assertThat(manager.requests()).isEmpty();
    }

    @Test
    void removeContinuesAfterAFailure() throws IOException {
        manager.respond("RemoveService", RemoveServiceResponse.getDefaultInstance())
                .reject("RemoveService", 404, "not_found", "service nosuch not found")
                .respond("RemoveService", RemoveServiceResponse.getDefaultInstance());

        assertThat(mure("service", "rm", "a", "nosuch", "b"))
                .isEqualTo(new CliRun(ExitCode.FAILURE, "a\nb\n", "mure: service nosuch not found\n"));
        assertThat(RemoveServiceRequest.parseFrom(manager.bodies("RemoveService").getLast()).getService())
                .isEqualTo("b");
    }

    @Test
    void rejectsAGlobalService() {
        manager.respond("GetService",
                GetServiceResponse.newBuilder()
                        .setService(SampleViews.redis().toBuilder()
                                .setSpec(
                                        SampleViews.redisSpec().toBuilder().setGlobal(GlobalMode.getDefaultInstance())))
                        .build());

        assertThat(mure("service", "scale", "g=3")).isEqualTo(
                new CliRun(ExitCode.FAILURE, "",
                        "mure: g: scale can only be used with replicated or replicated-job mode\n"));
        assertThat(manager.bodies("UpdateService")).isEmpty();
    }
}
