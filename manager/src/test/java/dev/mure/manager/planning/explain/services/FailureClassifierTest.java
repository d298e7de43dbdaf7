package dev.mure.manager.planning.explain.services;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.features.NewFields;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.planning.rollout.FailureRule;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ErrorReason;
import dev.mure.v1.ErrorReason.Code;
import dev.mure.v1.Mutation;
import dev.mure.v1.RolloutFailure;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.Transaction;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests that codes decide, and that text counts only for the engine and for older agents. */
class FailureClassifierTest {

    /** An error with the text that agents without codes report for it. */
    record Case(Code code, String subject, ProblemKind problem, String text) {
        ErrorReason reason() {
            return ErrorReason.newBuilder().setCode(code).setSubject(subject).build();
        }
    }

    static List<Case> errors() {
        return List.of(
                new Case(Code.NON_ZERO_EXIT, "", ProblemKind.PROGRAM_ENDED, "task: non-zero exit (1)"),
                new Case(Code.OUT_OF_MEMORY, "", ProblemKind.OUT_OF_MEMORY, "task: non-zero exit (137): out of memory"),
                new Case(Code.UNHEALTHY, "", ProblemKind.UNHEALTHY, "task: unhealthy container"),
                new Case(Code.DEFAULT_PROBE_HOST_REJECTED, "", ProblemKind.UNHEALTHY,
                        "task: unhealthy container: GET / on port 80: status 400 for Host: localhost:80;"
                                + " if the program checks the host, set --health-host"),
                new Case(Code.PROBE_HOST_REJECTED, "", ProblemKind.UNHEALTHY,
                        "task: unhealthy container: GET / on port 80: status 400 for Host: a.test"
                                + " with X-Forwarded-Proto: https, as set by --health-host"),
                new Case(Code.IMAGE_HEALTH_CHECK_FAILED, "", ProblemKind.UNHEALTHY,
                        "task: unhealthy container: the image's HEALTHCHECK failed (--no-healthcheck turns it off)"),
                new Case(Code.REGISTRY_BUSY, "", ProblemKind.REGISTRY_BUSY, "registry r is busy (429)"),
                new Case(Code.REGISTRY_UNREACHABLE, "", ProblemKind.REGISTRY_UNREACHABLE, "registry r does not answer"),
                new Case(Code.REGISTRY_UNREACHABLE, "", ProblemKind.REGISTRY_UNREACHABLE,
                        "registry r is out of reach (EOF)"),
                new Case(Code.REGISTRY_LOGIN_MISSING, "", ProblemKind.REGISTRY_LOGIN_MISSING,
                        "no login for registry r, which requires one"),
                new Case(Code.REGISTRY_LOGIN_REFUSED, "", ProblemKind.REGISTRY_LOGIN_REFUSED,
                        "registry r refuses r/a:1 to the login"),
                new Case(Code.PUSHED_IMAGE_UNREACHABLE, "", ProblemKind.IMAGE_UNREACHABLE,
                        "can't fetch the pushed image: no copy of image a:1 is reachable"),
                new Case(Code.SECRET_REMOVED, "Db", ProblemKind.FILE_MISSING, "secret Db was removed"),
                new Case(Code.CONFIG_REMOVED, "db", ProblemKind.FILE_MISSING, "config db was removed"),
                new Case(Code.VOLUME_DIFFERS, "db", ProblemKind.VOLUME_DIFFERS, "volume db is there with o=a, not o=b"),
                new Case(Code.VOLUME_OUTDATED, "db", ProblemKind.VOLUME_REFUSED, "volume db is outdated on this node"),
                new Case(Code.VOLUME_DATA_MISSING, "db", ProblemKind.VOLUME_REFUSED,
                        "volume db has no data on this node"),
                new Case(Code.VOLUME_DATA_MISSING, "db", ProblemKind.VOLUME_REFUSED,
                        "volume db has lost its data on this node"),
                new Case(Code.VOLUME_DATA_MISSING, "db", ProblemKind.VOLUME_REFUSED,
                        "volume db has older data on this node"),
                new Case(Code.VOLUME_MARKER_UNREADABLE, "db", ProblemKind.VOLUME_REFUSED,
                        "volume db cannot be checked on this node: no space left on device"));
    }

    @ParameterizedTest
    @MethodSource("errors")
    void rewordingChangesNothing(Case error) {
        assertClassified(failed(error.reason(), "reworded"), error);
        assertClassified(failed(error.reason(), "secret other was removed"), error);
    }

    @ParameterizedTest
    @MethodSource("errors")
    void theTextCountsIfTheCodeIsAbsentOrUnknown(Case error) {
        assertClassified(failed(ErrorReason.getDefaultInstance(), error.text), error);
        assertClassified(failed(ErrorReason.newBuilder().setCodeValue(999).build(), error.text), error);
    }

    static Stream<String> outputs() {
        return Stream.concat(errors().stream().map(Case::text), Stream.of("address already in use",
                "x509: certificate signed by unknown authority", "exec format error",
                "dd: error writing '/dev/shm/x': No space left on device"));
    }

    @ParameterizedTest
    @MethodSource("outputs")
    void aTasksOwnOutputNeverCounts(String output) {
        for (Code code : List.of(Code.UNHEALTHY, Code.CODE_UNSPECIFIED)) {
            Task task = failed(ErrorReason.newBuilder().setCode(code).build(), "task: unhealthy container: " + output);
            assertClassified(task, new Case(Code.UNHEALTHY, "", ProblemKind.UNHEALTHY, ""));
        }
        Case exit = new Case(Code.NON_ZERO_EXIT, "", ProblemKind.PROGRAM_ENDED, "task: non-zero exit (1)");
        Task.Builder exited = failed(exit.reason(), exit.text).toBuilder();
        exited.getStatusBuilder().addLastOutput(output);
        assertClassified(exited.build(), exit);
    }

    private static void assertClassified(Task task, Case expected) {
        assertThat(task.getStatus().getErrorReason()).isEqualTo(expected.reason());
        assertThat(FailureClassifier.classify(task)).isEqualTo(expected.problem);
        assertThat(EffectiveTaskState.wasRefusedItsVolume(task))
                .isEqualTo(expected.problem == ProblemKind.VOLUME_REFUSED);
        RolloutFailure stored = new FailureRule(ClusterState.empty()).report(task, task.getStatus().getError());
        assertThat(FailureClassifier.isOutOfMemory(stored)).isEqualTo(expected.code == Code.OUT_OF_MEMORY);
        assertThat(List.of(NewFields.of(task), NewFields.of(stored))).containsOnly(NewFields.NONE);
    }

    private static Task failed(ErrorReason reason, String text) {
        Task.Builder task = Task.newBuilder().setId("t").setStatus(
                TaskStatus.newBuilder().setState(TaskState.TASK_STATE_FAILED).setErrorReason(reason).setError(text));
        Transaction stored = Transaction.newBuilder().addMutations(Mutation.newBuilder().setCreateTask(task)).build();
        return Applier.applyAhead(ClusterState.empty(), stored).state().task("t").orElseThrow();
    }
}
