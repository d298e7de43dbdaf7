package dev.mure.cli.command.stack;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.spec.SpecValidation;
import dev.mure.v1.DeployStackRequest;
import dev.mure.v1.DeployStackResponse;
import dev.mure.v1.GetSwarmStatusResponse;
import dev.mure.v1.ImageChoice;
import dev.mure.v1.ListStacksResponse;
import dev.mure.v1.PlanStackResponse;
import dev.mure.v1.RolloutState;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackChange;
import dev.mure.v1.StackChange.Effect;
import dev.mure.v1.StackServiceView;
import dev.mure.v1.StackStep.Progress;
import dev.mure.v1.StackView;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StackDeployTest extends TestWithManager {

    private String file = "";

    @BeforeEach
    void writeComposeFileAndStubLeader() throws IOException {
        file = Files.writeString(directory.resolve("compose.yml"), """
                name: shop
                services:
                  web:
                    image: web:1
                """).toString();
        manager.respond("GetSwarmStatus", GetSwarmStatusResponse.getDefaultInstance());
    }

    private static StackChange.Builder service(String name, Effect effect) {
        return StackChange.newBuilder().setKind("service").setName(name).setEffect(effect);
    }

    private void stubDeploy() {
        manager.respond("DeployStack", DeployStackResponse.newBuilder().setRolloutIndex(7)
                .addChanges(service("shop_db", Effect.UNCHANGED)).addChanges(service("shop_web", Effect.CHANGED))
                .build());
    }

    private void stubStack(StackView.Builder stack) {
        manager.respond("ListStacks", ListStacksResponse.newBuilder().addStacks(stack).build());
    }

    private static StackView.Builder stack(RolloutState state, Progress web, String message) {
        return StackView.newBuilder().setRolloutIndex(7).setState(state).addServices(StackServiceView.newBuilder()
                .setName("shop_web").setGoodTasks(2).setDesiredTasks(2).setProgress(web).setMessage(message));
    }

    @Test
    void printsEachProgressChangeOnce() throws IOException {
        stubDeploy();
        stubStack(stack(RolloutState.ROLLOUT_STATE_UPDATING, Progress.UNDER_WAY, "watched for 1m5s"));
        stubStack(stack(RolloutState.ROLLOUT_STATE_UPDATING, Progress.UNDER_WAY, "watched for 4s"));
        stubStack(stack(RolloutState.ROLLOUT_STATE_COMPLETED, Progress.DONE, ""));

        assertThat(mure("stack", "deploy", "-c", file)).isEqualTo(new CliRun(ExitCode.OK, """
                Updating service shop_web
                shop_web: 2/2  watched for 1m5s
                shop_web: 2/2  done
                Stack shop is deployed
                """, ""));
        assertThat(DeployStackRequest.parseFrom(manager.bodies("DeployStack").getFirst()))
                .returns(ImageChoice.IMAGE_CHOICE_LOOK_UP, DeployStackRequest::getImageChoice)
                .returns("shop", request -> request.getStack().getName());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "ROLLOUT_STATE_PAUSED             | 7 | 10 | mure rollout promote shop_web",
        "ROLLOUT_STATE_ROLLBACK_COMPLETED | 7 | 11 | stack shop was rolled back: shop_web: why",
        "ROLLOUT_STATE_ROLLBACK_PAUSED    | 7 | 12 | mure stack rollback shop",
        "ROLLOUT_STATE_COMPLETED          | 9 |  1 | was changed concurrently by admin bob"})
    void usesTheExitCodesOfAnUpdate(RolloutState state, long rollout, int exitCode, String message) {
        stubDeploy();
        stubStack(stack(state, Progress.UNDER_WAY, "").setRolloutIndex(rollout).setMessage("shop_web: why")
                .setAuthor("admin bob"));

        CliRun run = mure("stack", "deploy", "-c", file);

        assertThat(run.exitCode().number()).isEqualTo(exitCode);
        assertThat(run.err()).contains(message).hasLineCount(1);
    }

    @ParameterizedTest
    @CsvSource({"ROLLOUT_STATE_ROLLBACK_COMPLETED", "ROLLOUT_STATE_ROLLBACK_PAUSED"})
    void aFailedDeploymentCallsNoServiceDone(RolloutState end) {
        stubDeploy();
        stubStack(stack(RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED, Progress.UNDER_WAY, "").setMessage("why"));
        stubStack(stack(RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED, Progress.DONE, "").setMessage("why"));
        stubStack(stack(end, Progress.DONE, ""));

        assertThat(mure("stack", "deploy", "-c", file).out())
                .endsWith("rolling back: why\nshop_web: 2/2  in progress\n");
    }

    @Test
    void aReleaseThatFailsItsRequestsIsNoSuccessEvenIfNothingChanges() {
        stubDeploy();
        StackView.Builder stack = stack(RolloutState.ROLLOUT_STATE_COMPLETED, Progress.DONE, "");
        stack.getServicesBuilder(0).setFailedRequests("revision 4 failed 9 of 9 requests");
        stubStack(stack);
        manager.respond("DeployStack", DeployStackResponse.newBuilder()
                .addFailedRequests("shop_web: revision 4 failed 9 of 9 requests").build());

        for (int attempt = 0; attempt < 2; attempt++) {
            CliRun run = mure("stack", "deploy", "--quiet", "-c", file);

            assertThat(run.exitCode()).isEqualTo(ExitCode.FAILURE);
            assertThat(run.err()).hasLineCount(1).contains("stack shop is deployed, but fails its requests: shop_web:"
                    + " revision 4 failed 9 of 9 requests; see 'mure explain shop'");
        }
    }

    @Test
    void outlastsALongElection() {
        stubDeploy();
        for (int i = 0; i < 80; i++) {
            manager.reject("ListStacks", 503, "unavailable", "no leader");
        }
        stubStack(stack(RolloutState.ROLLOUT_STATE_COMPLETED, Progress.DONE, ""));

        assertThat(mure("stack", "deploy", "-c", file).exitCode()).isEqualTo(ExitCode.OK);
    }

    @Test
    void reportsAnUnknownOutcomeIfTheManagersAreLostAfterTheRequest() {
        stubDeploy();
        manager.reject("ListStacks", 503, "unavailable", "no leader");

        assertThat(mure("stack", "deploy", "-c", file).exitCode()).isEqualTo(ExitCode.OUTCOME_UNKNOWN);
    }

    @Test
    void aPlanShowsChangesWithTheirDifferences() {
        manager.respond("PlanStack", PlanStackResponse.newBuilder()
                .addChanges(service("shop_db", Effect.UNCHANGED))
                .addChanges(service("shop_web", Effect.CHANGED).addDifferences("task.container.image: web:0 -> web:1"))
                .addChanges(service("shop_old", Effect.LEFT)).build());

        assertThat(mure("stack", "deploy", "--plan", "-c", file).out()).isEqualTo("""
                unchanged  service  shop_db
                changed    service  shop_web
                             task.container.image: web:0 -> web:1
                gone       service  shop_old (stays without --prune)
                """);
    }

    @Test
    void sendsInactiveServicesAndPrintsTheReasonsOfChanges() throws IOException {
        Files.writeString(Path.of(file), """
                services:
                  web: {image: "web:1"}
                  backup: {image: "backup:1", profiles: [ops]}
                  named: {image: "backup:1", profiles: [ops], x-mure: {name: other}}
                  debug: {image: "debug:1", profiles: [dev]}
                """);
        manager.respond("DeployStack", DeployStackResponse.newBuilder()
                .addChanges(service("shop_backup", Effect.LEFT).setReason("its profile is not active"))
                .addChanges(service("blog_web", Effect.CHANGED).setReason("it uses secret key")).build());

        assertThat(mure("stack", "deploy", "--prune", "--profile", "dev", "-c", file, "shop").out()).startsWith("""
                Keeping service shop_backup (its profile is not active)
                Updating service blog_web (it uses secret key)
                """);
        assertThat(DeployStackRequest.parseFrom(manager.bodies("DeployStack").getFirst()).getInactiveServicesList())
                .containsExactlyInAnyOrder("shop_backup", "other");
    }

    @Test
    void printsEachWarningOnceEvenWhenQuiet() {
        manager.respond("DeployStack", DeployStackResponse.newBuilder().setRolloutIndex(7).addWarnings("one").build());
        stubStack(stack(RolloutState.ROLLOUT_STATE_UPDATING, Progress.WAITING, "").addWarnings("one"));
        stubStack(stack(RolloutState.ROLLOUT_STATE_UPDATING, Progress.WAITING, "").addWarnings("two"));
        stubStack(
                stack(RolloutState.ROLLOUT_STATE_COMPLETED, Progress.DONE, "").addWarnings("two").addWarnings("three"));

        assertThat(mure("stack", "deploy", "-q", "-c", file))
                .isEqualTo(new CliRun(ExitCode.OK, "", "mure: one\nmure: two\nmure: three\n"));
    }

    @Test
    void addsTheSourceLocationToAManagersRejection() {
        manager.reject("DeployStack", 404, "not_found", "service blog_web: secret key not found");

        assertThat(mure("stack", "deploy", "-c", file, "blog").err())
                .endsWith("compose.yml:3: service blog_web: secret key not found\n");
    }

    @Test
    void configAndDeployReportAllErrorsWithoutAManager() throws IOException {
        Files.writeString(Path.of(file), "services:\n  web:\n    image: Web\n    mem_limit: 1k\n");

        CliRun config = mure("stack", "config", "-c", file);

        assertThat(config.exitCode()).isEqualTo(ExitCode.FAILURE);
        assertThat(config.err().lines()).satisfiesExactly(
                line -> assertThat(line).startsWith("mure: ").contains("compose.yml:3: services.web.image: "),
                line -> assertThat(line).startsWith("mure: ").contains("compose.yml:4: services.web.mem_limit: "));
        assertThat(mure("stack", "deploy", "-c", file, "shop")).isEqualTo(config);
    }

    @Test
    void printsAWarningOnceWithItsSourceLocation() throws IOException {
        Files.writeString(Path.of(file), "services: {web: {image: web, healthcheck: {test: [CMD-SHELL, a, b]}}}");
        ServiceSpec.Builder spec = ServiceSpec.newBuilder();
        spec.getTaskBuilder().getContainerBuilder().getHealthBuilder().addAllTest(List.of("CMD-SHELL", "a", "b"));
        manager.respond("PlanStack", PlanStackResponse.newBuilder()
                .addWarnings("service shop_web: " + SpecValidation.warnings(spec.build()).getFirst()).build());

        assertThat(mure("stack", "deploy", "--plan", "-c", file, "shop").err()).hasLineCount(1)
                .contains("compose.yml:1: services.web.healthcheck.test: the shell runs only");
    }

    @ParameterizedTest
    @CsvSource({"compose.override.yml", "compose.override.yaml", "docker-compose.override.yml",
        "docker-compose.override.yaml"})
    void warnsOfAnOverrideFileThatIsNotRead(String name) throws IOException {
        assertThat(ComposeFlags.ignoredOverrideWarning(directory, "compose.yml")).isEmpty();
        Files.writeString(directory.resolve(name), "");

        assertThat(ComposeFlags.ignoredOverrideWarning(directory, "compose.yml"))
                .containsExactly(name + " is not read: to include it, add -c compose.yml -c " + name);
    }

    @Test
    void sendsNothingForAnInvalidFile() throws IOException {
        Files.writeString(Path.of(file), "services:\n  web:\n    imgae: web:1\n");

        CliRun run = mure("stack", "deploy", "-c", file, "shop");

        assertThat(run.exitCode()).isEqualTo(ExitCode.FAILURE);
        assertThat(run.err()).contains("compose.yml:3", "image").hasLineCount(1);
        assertThat(manager.requests()).isEmpty();
    }
}
