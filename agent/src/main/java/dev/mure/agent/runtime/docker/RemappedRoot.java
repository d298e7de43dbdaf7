package dev.mure.agent.runtime.docker;

import com.github.dockerjava.api.model.Info;
import dev.mure.agent.files.TaskFileMounts.Entry;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Whom this machine knows as root of an engine's containers: somebody else with `userns-remap`, and their other users follow him. */
record RemappedRoot(int uid, int gid) {

    /** Of most engines. */
    static final RemappedRoot OURS = new RemappedRoot(0, 0);

    private static final Pattern DIRECTORY = Pattern.compile(".*/([0-9]{1,9})\\.([0-9]{1,9})");

    /** Empty if the engine's containers can't have files of ours: one that is not root itself has another `/run`. */
    static Optional<RemappedRoot> of(Info engine) {
        if (EngineCapabilities.isRootless(engine)) {
            return Optional.empty();
        }
        List<String> options = Objects.requireNonNullElse(engine.getSecurityOptions(), List.of());
        if (options.stream().noneMatch(option -> option.contains("name=userns"))) {
            return Optional.of(OURS);
        }
        // Such an engine keeps its data in a directory that it calls after that user.
        Matcher directory = DIRECTORY.matcher(Objects.requireNonNullElse(engine.getDockerRootDir(), ""));
        return directory.matches()
                ? Optional.of(new RemappedRoot(Integer.parseInt(directory.group(1)), Integer.parseInt(directory.group(2))))
                : Optional.empty();
    }

    /** Files with the owners that containers see as the given ones. */
    Map<String, Entry> owning(Map<String, Entry> files) {
        Map<String, Entry> owned = new LinkedHashMap<>();
        files.forEach((path, file) -> owned.put(path,
                new Entry(file.content(), file.uid().map(id -> uid + id), file.gid().map(id -> gid + id),
                        file.mode())));
        return owned;
    }
}
