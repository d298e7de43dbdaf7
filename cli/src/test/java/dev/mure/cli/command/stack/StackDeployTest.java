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
import dev.mure.v1.ListRolloutsResponse;
import dev.mure.v1.ListServicesResponse;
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
import java.util.Map;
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
        for (int poll = 0; poll < 15; poll++) {
            StackView.Builder stack =
                    stack(RolloutState.ROLLOUT_STATE_UPDATING, Progress.UNDER_WAY, "watched for " + (75 - poll) + "s");
            stack.getServicesBuilder(0).getWaitBuilder().setWords("watched");
            stubStack(stack);
        }
        stubStack(stack(RolloutState.ROLLOUT_STATE_COMPLETED, Progress.DONE, ""));

        assertThat(mure("stack", "deploy", "-c", file)).isEqualTo(new CliRun(ExitCode.OK, """
                Updating service shop_web
                shop_web: 2/2  in progress
                shop_web: 2/2  watched for 65s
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
                .addChanges(service("shop_web", Effect.CHANGED).addDifferences("image: web:0 -> web:1"))
                .addChanges(service("shop_old", Effect.LEFT)).build());

        assertThat(mure("stack", "deploy", "--plan", "-c", file).out()).isEqualTo("""
                unchanged  service  shop_db
                changed    service  shop_web
                             image: web:0 -> web:1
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

    @Test
    void requiresTheFilesOfComposeFileAsFlags() {
        CliRun run = CliRun.typing("", Map.of("COMPOSE_FILE", "compose.yml:dev.yml"), "stack", "deploy", "shop");

        assertThat(run.exitCode()).isEqualTo(ExitCode.WRONG_USAGE);
        assertThat(run.err()).contains("to use its files, add -c compose.yml -c dev.yml");
    }

    @Test
    void sendsTheLinesOfEnvFilesThatDockerReadsDifferently() throws IOException {
        stubDeploy();
        Files.writeString(directory.resolve("web.env"), "A=1\nB='2'");
        Files.writeString(Path.of(file), "services: {web: {image: web, env_file: web.env}}");

        mure("stack", "deploy", "--detach", "-c", file, "shop");

        assertThat(DeployStackRequest.parseFrom(manager.bodies("DeployStack").getFirst()).getEnvFileLinesList())
                .map(line -> line.getService() + ' ' + line.getText()).containsExactly("shop_web B='2'");
    }

    @Test
    void usesTheGivenNameAsTheProjectName() throws IOException {
        Files.writeString(Path.of(file), "name: shop\nservices: {web: {image: '${COMPOSE_PROJECT_NAME:?}'}}");

        assertThat(mure("stack", "config", "-c", file).out()).contains("image: shop");
        assertThat(mure("stack", "config", "-c", file, "staging").out()).contains("image: staging");
    }

    @Test
    void sendsNothingForAnInvalidFile() throws IOException {
        Files.writeString(Path.of(file), "services:\n  web:\n    imgae: web:1\n");

        CliRun run = mure("stack", "deploy", "-c", file, "shop");

        assertThat(run.exitCode()).isEqualTo(ExitCode.FAILURE);
        assertThat(run.err()).contains("compose.yml:3", "image").hasLineCount(1);
        assertThat(manager.requests()).isEmpty();
    }

    @Test
    void countsUpdatedSlotsOmitsBriefWaitsAndEndsWithImagesAndUrls() {
        stubDeploy();
        stubOldTaskWait(1, 9);
        stubOldTaskWait(2, 12);
        StackView.Builder done = stack(RolloutState.ROLLOUT_STATE_COMPLETED, Progress.DONE, "");
        done.getServicesBuilder(0).setGoodTasks(3).getDeployedBuilder().setImage("web:1").addUrls("https://shop.test");
        stubStack(done);

        assertThat(mure("stack", "deploy", "-c", file).out()).isEqualTo("""
                Updating service shop_web
                shop_web: 0 of 2 updated  in progress
                shop_web: 1 of 2 updated  in progress
                shop_web: 1 of 2 updated  waits for the old task to stop: 5m22s left at most
                shop_web: 2/2  done
                shop_web runs web:1 at https://shop.test
                Stack shop is deployed
                """);
    }

    @Test
    void printsAMessageWithoutAWaitAsItIs() {
        stubDeploy();
        for (int poll = 0; poll < 15; poll++) {
            stubStack(stack(RolloutState.ROLLOUT_STATE_UPDATING, Progress.WAITING, "waits for shop_5m"));
        }
        stubStack(stack(RolloutState.ROLLOUT_STATE_COMPLETED, Progress.DONE, ""));

        assertThat(mure("stack", "deploy", "-c", file).out()).containsOnlyOnce("shop_web: 2/2  waits for shop_5m\n");
    }

    private void stubOldTaskWait(int slot, int polls) {
        String words = "waits for the old task to stop";
        StackView.Builder stack =
                stack(RolloutState.ROLLOUT_STATE_UPDATING, Progress.UNDER_WAY, words + ": 5m22s left at most");
        stack.getServicesBuilder(0).setGoodTasks(3).setUpdatedSlots(slot - 1).getWaitBuilder().setSlot(slot)
                .setWords(words);
        for (int poll = 0; poll < polls; poll++) {
            stubStack(stack);
        }
    }

    @Test
    void printsTheFirstCrashOfAServiceWithTheCommandForItsLog() {
        stubDeploy();
        for (String output : List.of("first", "second")) {
            StackView.Builder stack = stack(RolloutState.ROLLOUT_STATE_UPDATING, Progress.UNDER_WAY, "");
            stack.getServicesBuilder(0).getCrashedTaskBuilder().setServiceName("shop_web").setNodeName("h1")
                    .getTaskBuilder().setSlot(1).getStatusBuilder().addLastOutput(output);
            stubStack(stack);
        }
        stubStack(stack(RolloutState.ROLLOUT_STATE_COMPLETED, Progress.DONE, ""));

        assertThat(mure("stack", "deploy", "-c", file).out()).doesNotContain("second").containsOnlyOnce("""
                last output of shop_web.1 on h1:
                  | first
                the whole log: mure service logs --since 1h shop_web
                """);
    }

    @Test
    void theRolloutCommandsShowAndFollowADeployment() {
        manager.reject("ListRollouts", 404, "not_found", "service shop not found");
        stubServiceNames("shop_web");
        stubOldTaskWait(1, 3);
        stubStack(stack(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED, Progress.DONE, "").setFailedService("shop_web"));

        assertThat(mure("rollout", "status", "shop")).isEqualTo(new CliRun(ExitCode.OK, """
                Stack shop: updating
                shop_web: 0 of 2 updated  waits for the old task to stop: 5m22s left at most
                """, ""));
        assertThat(mure("rollout", "watch", "shop").exitCode()).isEqualTo(ExitCode.ROLLED_BACK);
    }

    @Test
    void aServiceWithoutARolloutIsNotTakenForTheStackOfItsName() {
        manager.reject("ListRollouts", 404, "not_found", "service shop has no rollout");
        stubServiceNames("shop");
        stubStack(stack(RolloutState.ROLLOUT_STATE_COMPLETED, Progress.DONE, ""));

        assertThat(mure("rollout", "watch", "shop"))
                .isEqualTo(new CliRun(ExitCode.FAILURE, "", "mure: service shop has no rollout\n"));
        assertThat(mure("rollout", "watch", "--stack", "shop").out()).endsWith("Stack shop is deployed\n");
    }

    @Test
    void aStackTakesPrecedenceOverAServiceWhoseIdBeginsWithItsName() {
        ListRolloutsResponse.Builder rollouts = ListRolloutsResponse.newBuilder();
        rollouts.addRolloutsBuilder().setServiceName("other").getRolloutBuilder().setServiceId("shop6x");
        manager.respond("ListRollouts", rollouts.build());
        stubOldTaskWait(1, 1);

        assertThat(mure("rollout", "status", "shop").out()).startsWith("Stack shop: updating\n");
    }

    private void stubServiceNames(String name) {
        ListServicesResponse.Builder services = ListServicesResponse.newBuilder();
        services.addServicesBuilder().getSpecBuilder().setName(name);
        manager.respond("ListServices", services.build());
    }

    @Test
    void theLastLineAtACanaryShowsThePause() {
        stubDeploy();
        stubStack(stack(RolloutState.ROLLOUT_STATE_PAUSED, Progress.UNDER_WAY, "update paused after its canary"));

        assertThat(mure("stack", "deploy", "-c", file).out())
                .endsWith("shop_web: 2/2  update paused after its canary\n");
    }

    @Test
    void anErrorDoesNotNameAVariableThatMayBePartOfAPassword() throws IOException {
        Files.writeString(Path.of(file), """
                services:
                  web:
                    image: db
                    command: mysqld --password "hunter-$Tr0ub4dor
                """);

        assertThat(mure("stack", "deploy", "-c", file, "shop").err()).doesNotContain("Tr0ub4dor")
                .contains("a quote is not closed; the variable after a $ is not set");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            app:${RELEASE} | 3: services.web.image: .*; the variable RELEASE is not set
            app:$RELEASE   | 3: services.web.image: .*; the variable RELEASE is not set
            ${IMAGE}       | .*the variable IMAGE is not set.*
            """)
    void anErrorNamesTheUnsetVariableThatCausedIt(String image, String error) throws IOException {
        Files.writeString(Path.of(file), "services:\n  web:\n    image: " + image + "\n");

        CliRun run = mure("stack", "deploy", "-c", file, "shop");

        assertThat(run.exitCode()).isEqualTo(ExitCode.FAILURE);
        assertThat(run.err().lines().findFirst().orElseThrow()).matches("mure: .*compose.yml:" + error);
    }

    @Test
    void theListNamesServicesThatWereChangedByHand() {
        StackView.Builder stack = StackView.newBuilder().setName("shop");
        stubStack(stack);
        List.of("a", "b", "c", "d", "e").forEach(name -> stack.addChangedByHandBuilder().setName("shop_" + name));
        stubStack(stack);

        assertThat(mure("stack", "ls").out()).doesNotContain("HAND");
        assertThat(mure("stack", "ls").out()).contains("CHANGED BY HAND", "shop_a, shop_b, shop_c and 2 more");
    }
}
