package dev.mure.manager.planning.explain;

import dev.mure.v1.FailureKind;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/** What an agent's line of a failed task means. The line is all that there is of it, and much of that are the engine's own words. */
final class FailureWords {

    private static final int KILLED = 128 + 9;

    /** The first that is found counts. */
    private record Rule(Pattern words, Trouble trouble) {
        Rule(String words, Trouble trouble) {
            this(Pattern.compile(words), trouble);
        }
    }

    private static final List<Rule> RULES = List.of(
            new Rule("^no login for registry ", Trouble.REGISTRY_LOGIN_MISSING),
            new Rule("^registry \\S+ refuses ", Trouble.REGISTRY_LOGIN_REFUSED),
            new Rule("server gave http response to https client", Trouble.REGISTRY_WITHOUT_TLS),
            new Rule("x509: certificate signed by unknown authority", Trouble.REGISTRY_UNTRUSTED),
            new Rule("^registry \\S+ is busy", Trouble.REGISTRY_BUSY),
            new Rule("^registry \\S+ (is out of reach|does not answer)", Trouble.REGISTRY_UNREACHABLE),
            new Rule("^task: unhealthy container", Trouble.UNHEALTHY),
            new Rule("non-zero exit \\(" + KILLED + "\\): out of memory", Trouble.OUT_OF_MEMORY),
            new Rule("no space left|disk quota", Trouble.DISK_FULL),
            new Rule("^(secret|config) \\S+ was removed", Trouble.FILE_MISSING),
            new Rule("^volume \\S+ is there with ", Trouble.VOLUME_DIFFERS),
            new Rule("bind source path does not exist|invalid mount|error while mounting volume|failed to mount",
                    Trouble.MOUNT_REFUSED),
            new Rule("port is already allocated|address already in use", Trouble.PORT_TAKEN_BY_OTHERS),
            new Rule("exec format error", Trouble.EXEC_FORMAT_ERROR),
            new Rule("exec: \".*\": |executable file not found|exec user process|no command specified",
                    Trouble.COMMAND_MISSING),
            new Rule("^no such image", Trouble.IMAGE_MISSING));

    /** The engine reports nothing when /dev/shm fills up, so only the program's output shows it: dd, PostgreSQL, PyTorch, Chromium. */
    private static final Pattern SHM_FULL = Pattern.compile(
            "(/dev/shm|shared memory).*no space left|no space left.*/dev/shm|insufficient shared memory"
                    + "|free space in temporary directory for shared memory",
            Pattern.CASE_INSENSITIVE);

    private FailureWords() {}

    static Trouble of(Task failed) {
        String error = failed.getStatus().getError().toLowerCase(Locale.ROOT);
        for (Rule rule : RULES) {
            if (rule.words.matcher(error).find()) {
                return rule.trouble;
            }
        }
        if (failed.getStatus().getFailure() == FailureKind.FAILURE_KIND_IMAGE) {
            return Trouble.IMAGE_MISSING;
        }
        if (failed.getStatus().getLastOutputList().stream().anyMatch(SHM_FULL.asPredicate())) {
            return Trouble.SHM_FULL;
        }
        if (failed.getStatus().getContainer().getExitCode() == KILLED
                || error.contains("non-zero exit (" + KILLED + ")")) {
            return Trouble.PROGRAM_KILLED;
        }
        return error.contains("non-zero exit") || failed.getStatus().getState() == TaskState.TASK_STATE_COMPLETE
                ? Trouble.PROGRAM_ENDED
                : Trouble.TASK_FAILED;
    }
}
