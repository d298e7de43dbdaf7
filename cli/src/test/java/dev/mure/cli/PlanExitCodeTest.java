package dev.mure.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.SampleViews;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.v1.GetServiceResponse;
import dev.mure.v1.GetSwarmStatusResponse;
import dev.mure.v1.PlanLostHistoryResponse;
import dev.mure.v1.PlanNodeUpdateResponse;
import dev.mure.v1.PlanStackResponse;
import dev.mure.v1.PlanUpdateRequest;
import dev.mure.v1.PlanUpdateResponse;
import dev.mure.v1.PlanVolumeMoveResponse;
import dev.mure.v1.RollBackStackResponse;
import dev.mure.v1.StackChange;
import dev.mure.v1.UpdateServiceResponse.Effect;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.FieldSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** Tests {@code --plan --exit-code}. */
class PlanExitCodeTest extends TestWithManager {

    static final List<String> COMMANDS = List.of("image prune", "import --from unix:///nonexistent",
            "node update --availability drain n1", "rollout abort web", "rollout pause web", "rollout promote web",
            "rollout resume web",
            "rollout step web", "service restart web", "service rollback web", "service scale web=2",
            "service update web", "stack deploy shop", "stack rollback shop", "swarm accept-loss",
            "volume move data n1");

    @BeforeEach
    void stubService() {
        manager.respond("GetService", GetServiceResponse.newBuilder().setService(SampleViews.redis()).build())
                .respond("GetSwarmStatus", GetSwarmStatusResponse.getDefaultInstance());
    }

    private ExitCode plan(String command) {
        return mure((command + " --plan --exit-code").split(" ")).exitCode();
    }

    private static Stream<String> commandsWith(String flag, CommandLine command) {
        return Stream.concat(
                Stream.of(command.getCommandSpec()).filter(spec -> spec.findOption(flag) != null)
                        .map(spec -> spec.qualifiedName().replace("mure ", "")),
                command.getSubcommands().values().stream().flatMap(child -> commandsWith(flag, child))).distinct();
    }

    @Test
    void everyCommandWithAPlanHasTheFlag() {
        List<String> planning = commandsWith("--plan", CommandTree.complete()).toList();

        assertThat(commandsWith("--exit-code", CommandTree.complete())).isEqualTo(planning);
        assertThat(planning).hasSameSizeAs(COMMANDS)
                .allMatch(name -> COMMANDS.stream().anyMatch(command -> command.startsWith(name)));
    }

    @ParameterizedTest
    @FieldSource("COMMANDS")
    void aForgottenPlanFlagChangesNothing(String command) {
        CliRun run = mure((command + " --exit-code").split(" "));

        assertThat(run.exitCode()).isEqualTo(ExitCode.WRONG_USAGE);
        assertThat(run.err()).contains("--exit-code needs --plan");
    }

    @ParameterizedTest
    @ValueSource(strings = {"service update --image redis:8 redis", "service update redis", "service restart redis",
        "service scale redis=7", "service rollback redis", "service update --rollback redis", "rollout abort redis",
        "rollout promote redis", "rollout resume redis", "rollout step redis"})
    void reportsTheEffectOnAService(String command) {
        PlanUpdateResponse changed = PlanUpdateResponse.newBuilder().setEffect(Effect.SPEC_CHANGED).build();
        for (PlanUpdateResponse plan : List.of(changed.toBuilder().setEffect(Effect.UNCHANGED).build(), changed,
                changed.toBuilder().addBlockers("no node").build(), changed)) {
            manager.respond("PlanUpdate", plan).respond("PlanRollout", plan);
        }

        assertThat(
                List.of(plan(command), plan(command), plan(command), mure((command + " --plan").split(" ")).exitCode()))
                .containsExactly(ExitCode.OK, ExitCode.WOULD_CHANGE, ExitCode.FAILURE, ExitCode.OK);
    }

    @Test
    void theFlagIsNoChangeOfTheService() throws IOException {
        manager.respond("PlanUpdate", PlanUpdateResponse.newBuilder().setEffect(Effect.RESUMED).build());

        assertThat(plan("service update redis")).isEqualTo(ExitCode.WOULD_CHANGE);
        assertThat(PlanUpdateRequest.parseFrom(manager.bodies("PlanUpdate").getFirst()).getUpdate().getKeepPaused())
                .isFalse();
        assertThat(plan("node update n1")).isEqualTo(ExitCode.WRONG_USAGE);
    }

    @Test
    void aBlockerOfOneServiceOutweighsTheChangesOfAnother() {
        PlanUpdateResponse changed = PlanUpdateResponse.newBuilder().setEffect(Effect.SPEC_CHANGED).build();
        manager.respond("PlanUpdate", changed.toBuilder().addBlockers("no node").build()).respond("PlanUpdate",
                changed);

        assertThat(plan("service scale redis=7 web=7")).isEqualTo(ExitCode.FAILURE);
        assertThat(plan("service scale redis=7 web=" + SampleViews.redisSpec().getReplicated().getReplicas()))
                .isEqualTo(ExitCode.WOULD_CHANGE);
    }

    @ParameterizedTest
    @CsvSource({"UNCHANGED, 0", "LEFT, 0", "CREATED, 5", "CHANGED, 5", "REMOVED, 5"})
    void reportsTheChangesOfADeployment(StackChange.Effect effect, int code) throws IOException {
        Path file = Files.writeString(directory.resolve("compose.yml"), "services: {web: {image: web}}");
        manager.respond("PlanStack", PlanStackResponse.newBuilder().addChanges(StackChange.getDefaultInstance())
                .addChanges(StackChange.newBuilder().setEffect(effect)).build());

        assertThat(plan("stack deploy -c " + file + " shop").number()).isEqualTo(code);
    }

    @ParameterizedTest
    @CsvSource({"true, 0", "false, 5"})
    void reportsARollbackOfAStackAndAChangeOfANode(boolean unchanged, int code) {
        manager.respond("PlanStackRollback", RollBackStackResponse.newBuilder().setUnchanged(unchanged).build())
                .respond("PlanNodeUpdate", PlanNodeUpdateResponse.newBuilder().setUnchanged(unchanged).build());

        assertThat(plan("stack rollback shop").number()).isEqualTo(code);
        assertThat(plan("node update --label-add zone=a n1").number()).isEqualTo(code);
    }

    @Test
    void reportsALossAndAVolumeThatIsInPlace() {
        manager.respond("PlanLostHistory", PlanLostHistoryResponse.getDefaultInstance())
                .respond("PlanVolumeMove", PlanVolumeMoveResponse.getDefaultInstance());

        assertThat(plan("swarm accept-loss")).isEqualTo(ExitCode.WOULD_CHANGE);
        assertThat(plan("volume move data n1")).isEqualTo(ExitCode.OK);
    }
}
