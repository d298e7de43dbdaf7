package dev.mure.agent.volumes;

import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/** The exit code and the standard error of restic, and what they mean in versions 0.14 and later. */
record ResticResult(int exitCode, List<String> messages) {

    private static final int EXIT_NO_REPOSITORY = 10;
    private static final String MISSING = "(no such file or directory|The specified (key|bucket) does not exist)";
    private static final Pattern NO_REPOSITORY =
            Pattern.compile("repository does not exist|unable to open config file.*" + MISSING);
    private static final Pattern TEMPORARY = Pattern.compile("EOF|(?i)dial tcp|timeout|connection re|broken pipe"
            + "|unavailable|bad gateway|internal (server )?error|slow ?down|reduce your request rate|try again");
    private static final String UNREADABLE = "Load\\(<(data|index|snapshot)/.*read /.*: input/output error";
    /** A lock is no part of a backup, so its damage does not count. */
    private static final Pattern DAMAGE = Pattern.compile("^(?!.*<lock/).*(ciphertext verification failed"
            + "|invalid data returned|Pack ID does not match|unexpected pack id|unexpected file size"
            + "|config file has zero size|" + UNREADABLE
            + "|pack \\w+: does not exist|not found in (the )?(index|repository)|Load\\(<data/.*" + MISSING + ")");
    private static final Pattern FUTILE_RETRY = Pattern.compile("^(Stat|List|Load)\\(.*retrying.*(x509: |HTTPS client"
            + "|(?i:signature|access ?denied|access ?key))|^Load\\(<data/.*retrying.*" + MISSING
            + "|retrying.*no space left on device|" + UNREADABLE);
    private static final Pattern OMISSION = Pattern.compile("could not load snapshot|^Ignoring \"");
    private static final Pattern LOCK_STAYS = Pattern.compile("^Remove\\(<lock/|client\\.RemoveObject");

    /** Returns the text of a line of the standard error, which is JSON in some versions and commands. */
    static String decode(String line) {
        try {
            if (line.startsWith("{") && JsonParser.parseString(line) instanceof JsonObject object) {
                JsonObject error = object.get("error") instanceof JsonObject nested ? nested : object;
                if (error.get("message") instanceof JsonPrimitive message) {
                    return message.getAsString().lines().findFirst().orElse(line);
                }
            }
            return line;
        } catch (JsonParseException e) {
            return line; // It was truncated.
        }
    }

    /** True if restic is about to repeat, for minutes, a request that cannot succeed. */
    static boolean announcesFutileRetry(String line) {
        return FUTILE_RETRY.matcher(line).find();
    }

    /** True if a line of {@code unlock} says that a lock could not be deleted. */
    static boolean reportsRemainingLock(String line) {
        return LOCK_STAYS.matcher(line).find();
    }

    /** Returns the cause in a line, without restic's announcements. */
    static String cause(String line) {
        return line.replaceFirst("^.*(Fatal: |returned error, retrying after [^ ]+ )", "").strip();
    }

    /** Some versions exit with 0 although they could not restore a file, or delete a snapshot. */
    boolean hasFailed() {
        return exitCode != 0 || mentions("^ignoring error|^unable to remove .*snapshot");
    }

    boolean lacksRepository() {
        return exitCode == EXIT_NO_REPOSITORY || (hasFailed() && find(NO_REPOSITORY).isPresent());
    }

    /** True if restic has got further than the repository's configuration. */
    boolean foundRepository() {
        return !hasFailed() || mentions("wrong password|^List\\(|<(key|snapshot)/");
    }

    /** Returns why {@code snapshots} has left some out. It exits with 0 nevertheless. */
    Optional<String> omission() {
        return find(OMISSION).map(line -> line.replaceFirst("^Ignoring \"\\w*\": ", ""));
    }

    /** True if {@code snapshots} has left one out that was deleted while it ran. */
    boolean omitsDeletedSnapshot() {
        return mentions("(" + OMISSION + ").*" + MISSING);
    }

    /** Returns why {@code unlock} could not delete a lock. */
    Optional<String> remainingLock() {
        return find(LOCK_STAYS).filter(_ -> hasFailed()).map(ResticResult::cause);
    }

    /** Returns the first sign of lost data. It may also come from a stale cache, or from a concurrent prune. */
    Optional<String> signOfDamage() {
        return find(DAMAGE).filter(_ -> hasFailed()).map(ResticResult::cause);
    }

    boolean mentions(String regex) {
        return find(Pattern.compile(regex)).isPresent();
    }

    private Optional<String> find(Pattern pattern) {
        return messages.stream().filter(line -> pattern.matcher(line).find()).findFirst();
    }

    /** @param filter applies to restic's own words */
    VolumeException failure(String location, UnaryOperator<String> filter) {
        if (mentions("wrong password")) {
            return new VolumeException(VolumeException.Kind.WRONG_PASSWORD,
                    "wrong password for repository " + location);
        }
        if (mentions("no space left on device")) {
            return new VolumeException(VolumeException.Kind.NO_SPACE,
                    "not enough disk space for restic with repository " + location);
        }
        if (mentions("already locked")) {
            return new VolumeException(VolumeException.Kind.LOCKED, "repository " + location
                    + " is locked by another restic; the lock of a killed one expires after 30 minutes");
        }
        String reason = find(Pattern.compile("Fatal: |^ignoring error")).or(() -> messages.stream().findFirst())
                .map(ResticResult::cause).map(filter).orElse("restic exited with code " + exitCode);
        String error = "repository " + location + ": " + reason;
        return find(TEMPORARY).isPresent() ? VolumeException.retryable(error) : VolumeException.permanent(error);
    }
}
