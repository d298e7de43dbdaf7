package dev.mure.agent.runtime.docker;

import dev.mure.agent.files.TaskFileMounts.Entry;
import dev.mure.agent.runtime.docker.engine.DaemonInfo;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The host user and group that root in an engine's containers maps to. With {@code userns-remap} they are not 0, and
 * all other container ids are offset by them.
 */
record RemappedRoot(int uid, int gid) {

    /** For an engine without {@code userns-remap}. */
    static final RemappedRoot IDENTITY = new RemappedRoot(0, 0);

    private static final Pattern DATA_DIRECTORY = Pattern.compile(".*/([0-9]{1,9})\\.([0-9]{1,9})");

    /**
     * Returns the engine's mapping; empty if its containers cannot use the agent's files, as with a rootless engine,
     * which has its own {@code /run}.
     */
    static Optional<RemappedRoot> of(DaemonInfo info) {
        if (info.isRootless()) {
            return Optional.empty();
        }
        if (!info.remapsUsers()) {
            return Optional.of(IDENTITY);
        }
        // Such an engine names its data directory after the remapped uid and gid.
        Matcher directory = DATA_DIRECTORY.matcher(info.rootDirectory().map(Path::toString).orElse(""));
        return directory.matches()
                ? Optional.of(
                        new RemappedRoot(Integer.parseInt(directory.group(1)), Integer.parseInt(directory.group(2))))
                : Optional.empty();
    }

    /** Offsets the files' owners, so that containers see the requested uid and gid. */
    Map<String, Entry> remapOwners(Map<String, Entry> files) {
        Map<String, Entry> remapped = new LinkedHashMap<>();
        files.forEach((path, file) -> remapped.put(path,
                new Entry(file.content(), file.uid().map(id -> uid + id), file.gid().map(id -> gid + id),
                        file.mode())));
        return remapped;
    }
}
