package dev.mure.manager.planning.explain.services;

import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.v1.ErrorReason.Code;
import dev.mure.v1.FailureKind;
import dev.mure.v1.RolloutFailure;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

/** Classifies a failed task by its agent's reason code, or else by the text of the container engine's error. */
public final class FailureClassifier {

    private static final int SIGKILL_EXIT_CODE = 128 + 9;

    /** Maps an error pattern to a problem. The first matching rule wins. */
    private record Rule(Pattern pattern, ProblemKind problem) {
        Rule(String pattern, ProblemKind problem) {
            this(Pattern.compile(pattern), problem);
        }
    }

    private static final List<Rule> ENGINE_ERRORS = List.of(
            new Rule("server gave http response to https client", ProblemKind.REGISTRY_WITHOUT_TLS),
            new Rule("x509: certificate signed by unknown authority", ProblemKind.REGISTRY_UNTRUSTED),
            new Rule("no space left|disk quota", ProblemKind.DISK_FULL),
            new Rule("bind source path does not exist|invalid mount|error while mounting volume|failed to mount",
                    ProblemKind.MOUNT_REFUSED),
            new Rule("port is already allocated|address already in use", ProblemKind.PORT_TAKEN_BY_OTHERS),
            new Rule("no chain/target/match by that name|chain 'docker[^']*' does not exist",
                    ProblemKind.ENGINE_RULES_MISSING),
            new Rule("exec format error", ProblemKind.EXEC_FORMAT_ERROR),
            new Rule("exec: \".*\": |executable file not found|exec user process|no command specified",
                    ProblemKind.COMMAND_MISSING));

    private FailureClassifier() {}

    public static ProblemKind classify(Task failed) {
        TaskStatus status = failed.getStatus();
        return switch (status.getErrorReason().getCode()) {
            case OUT_OF_MEMORY -> ProblemKind.OUT_OF_MEMORY;
            case EXEC_FORMAT_ERROR -> ProblemKind.EXEC_FORMAT_ERROR;
            case UNHEALTHY, DEFAULT_PROBE_HOST_REJECTED, PROBE_HOST_REJECTED, IMAGE_HEALTH_CHECK_FAILED ->
                    ProblemKind.UNHEALTHY;
            case REGISTRY_LOGIN_MISSING -> ProblemKind.REGISTRY_LOGIN_MISSING;
            case REGISTRY_LOGIN_REFUSED -> ProblemKind.REGISTRY_LOGIN_REFUSED;
            case PUSHED_IMAGE_UNREACHABLE, TOO_MANY_IMAGE_TRANSFERS -> ProblemKind.IMAGE_UNREACHABLE;
            case DISK_FULL -> ProblemKind.DISK_FULL;
            case DISK_FAULT -> ProblemKind.DISK_FAULT;
            case SECRET_REMOVED, CONFIG_REMOVED -> ProblemKind.FILE_MISSING;
            case VOLUME_DIFFERS -> ProblemKind.VOLUME_DIFFERS;
            case VOLUME_OUTDATED, VOLUME_DATA_MISSING, VOLUME_MARKER_UNREADABLE -> ProblemKind.VOLUME_REFUSED;
            // The remaining errors may quote the engine, which is then more specific.
            case REGISTRY_BUSY -> engineProblem(status).orElse(ProblemKind.REGISTRY_BUSY);
            case REGISTRY_UNREACHABLE -> engineProblem(status).orElse(ProblemKind.REGISTRY_UNREACHABLE);
            case NON_ZERO_EXIT -> engineProblem(status).orElse(byOutcome(status, ProblemKind.PROGRAM_ENDED));
            case CODE_UNSPECIFIED, UNRECOGNIZED, NO_SUITABLE_NODE, WAITING_FOR_DATA, OLD_TASK_USES_CAPACITY,
                    EXCLUSIVE_MOUNT_IN_USE ->
                    engineProblem(status).orElse(byOutcome(status, ProblemKind.TASK_FAILED));
        };
    }

    private static ProblemKind byOutcome(TaskStatus status, ProblemKind otherwise) {
        if (status.getFailure() == FailureKind.FAILURE_KIND_IMAGE) {
            return ProblemKind.IMAGE_MISSING;
        }
        if (status.getContainer().getExitCode() == SIGKILL_EXIT_CODE) {
            return ProblemKind.PROGRAM_KILLED;
        }
        return status.getState() == TaskState.TASK_STATE_COMPLETE ? ProblemKind.PROGRAM_ENDED : otherwise;
    }

    static boolean isOutOfMemory(RolloutFailure failure) {
        return failure.getErrorReason().getCode() == Code.OUT_OF_MEMORY;
    }

    private static Optional<ProblemKind> engineProblem(TaskStatus status) {
        String lowerCaseError = status.getError().toLowerCase(Locale.ROOT);
        for (Rule rule : ENGINE_ERRORS) {
            if (rule.pattern.matcher(lowerCaseError).find()) {
                return Optional.of(rule.problem);
            }
        }
        return Optional.empty();
    }
}
