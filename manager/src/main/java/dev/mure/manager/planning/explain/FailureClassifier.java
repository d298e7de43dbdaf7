package dev.mure.manager.planning.explain;

import dev.mure.manager.planning.EffectiveTaskState;
import dev.mure.v1.FailureKind;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * Classifies a failed task by the error message from its agent. No structured cause is available, and much of the
 * message is the engine's own text.
 */
final class FailureClassifier {

    private static final int SIGKILL_EXIT_CODE = 128 + 9;

    /** Maps an error pattern to a problem. The first matching rule wins. */
    private record Rule(Pattern pattern, ProblemKind problem) {
        Rule(String pattern, ProblemKind problem) {
            this(Pattern.compile(pattern), problem);
        }
    }

    private static final List<Rule> RULES = List.of(
            new Rule("^no copy of image ", ProblemKind.IMAGE_UNREACHABLE),
            new Rule("^no login for registry ", ProblemKind.REGISTRY_LOGIN_MISSING),
            new Rule("^registry \\S+ refuses ", ProblemKind.REGISTRY_LOGIN_REFUSED),
            new Rule("server gave http response to https client", ProblemKind.REGISTRY_WITHOUT_TLS),
            new Rule("x509: certificate signed by unknown authority", ProblemKind.REGISTRY_UNTRUSTED),
            new Rule("^registry \\S+ is busy", ProblemKind.REGISTRY_BUSY),
            new Rule("^registry \\S+ (is out of reach|does not answer)", ProblemKind.REGISTRY_UNREACHABLE),
            new Rule("^task: unhealthy container", ProblemKind.UNHEALTHY),
            new Rule("non-zero exit \\(" + SIGKILL_EXIT_CODE + "\\): out of memory", ProblemKind.OUT_OF_MEMORY),
            new Rule("no space left|disk quota", ProblemKind.DISK_FULL),
            new Rule("^(secret|config) \\S+ was removed", ProblemKind.FILE_MISSING),
            new Rule("^volume .+ is there with ", ProblemKind.VOLUME_DIFFERS),
            new Rule("bind source path does not exist|invalid mount|error while mounting volume|failed to mount",
                    ProblemKind.MOUNT_REFUSED),
            new Rule("port is already allocated|address already in use", ProblemKind.PORT_TAKEN_BY_OTHERS),
            new Rule("exec format error", ProblemKind.EXEC_FORMAT_ERROR),
            new Rule("exec: \".*\": |executable file not found|exec user process|no command specified",
                    ProblemKind.COMMAND_MISSING),
            new Rule("^no such image", ProblemKind.IMAGE_MISSING));

    /**
     * The engine reports nothing when /dev/shm fills up, so only the program's output shows it: dd, PostgreSQL,
     * PyTorch, Chromium.
     */
    private static final Pattern SHM_FULL = Pattern.compile(
            "(/dev/shm|shared memory).*no space left|no space left.*/dev/shm|insufficient shared memory"
                    + "|free space in temporary directory for shared memory",
            Pattern.CASE_INSENSITIVE);

    private FailureClassifier() {}

    static ProblemKind classify(Task failed) {
        if (EffectiveTaskState.wasRefusedItsVolume(failed)) {
            return ProblemKind.VOLUME_REFUSED;
        }
        String error = failed.getStatus().getError().toLowerCase(Locale.ROOT);
        for (Rule rule : RULES) {
            if (rule.pattern.matcher(error).find()) {
                return rule.problem;
            }
        }
        if (failed.getStatus().getFailure() == FailureKind.FAILURE_KIND_IMAGE) {
            return ProblemKind.IMAGE_MISSING;
        }
        if (failed.getStatus().getLastOutputList().stream().anyMatch(SHM_FULL.asPredicate())) {
            return ProblemKind.SHM_FULL;
        }
        if (failed.getStatus().getContainer().getExitCode() == SIGKILL_EXIT_CODE
                || error.contains("non-zero exit (" + SIGKILL_EXIT_CODE + ")")) {
            return ProblemKind.PROGRAM_KILLED;
        }
        return error.contains("non-zero exit") || failed.getStatus().getState() == TaskState.TASK_STATE_COMPLETE
                ? ProblemKind.PROGRAM_ENDED
                : ProblemKind.TASK_FAILED;
    }
}
