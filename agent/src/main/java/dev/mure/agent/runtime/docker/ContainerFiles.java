package dev.mure.agent.runtime.docker;

import com.github.dockerjava.api.command.CreateContainerCmd;
import com.github.dockerjava.api.model.HostConfig;
import com.github.dockerjava.api.model.Mount;
import com.github.dockerjava.api.model.MountType;
import dev.mure.agent.files.TaskFile;
import dev.mure.agent.files.TaskFileMounts;
import dev.mure.v1.FileTarget;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * How the engine brings secrets and configs into a container: `/run/secrets` is one directory, all else is mounted file by file. A file can't be
 * mounted below a directory that is read-only.
 *
 * @param entries
 *            what is to be in the task's directory
 * @param mounts
 *            what of it is mounted where, by the place in the container
 * @param variables
 *            the names of those that are to hold a secret
 */
record ContainerFiles(Map<String, TaskFileMounts.Entry> entries, Map<String, String> mounts, List<String> variables) {

    private static final String SECRETS = "/run/secrets";

    static ContainerFiles of(List<TaskFile> files) {
        Map<String, TaskFileMounts.Entry> entries = new LinkedHashMap<>();
        Map<String, String> mounts = new LinkedHashMap<>();
        List<String> variables = new ArrayList<>();
        for (TaskFile file : files) {
            file.path().ifPresent(path -> {
                if (path.startsWith(SECRETS + '/')) {
                    entries.put("secrets" + path.substring(SECRETS.length()), entry(file));
                    mounts.put(SECRETS, "secrets");
                } else {
                    String name = "files/" + mounts.size();
                    entries.put(name, entry(file));
                    mounts.put(path, name);
                }
            });
            if (!file.env().isEmpty()) {
                // The container's user reads it, whoever that is.
                entries.put("variables/" + file.env(),
                        new TaskFileMounts.Entry(file.content(), Optional.of(0), Optional.of(0), 0444));
                mounts.put(SecretEnvLauncher.DIRECTORY, "variables");
                variables.add(file.env());
            }
        }
        return new ContainerFiles(entries, mounts, variables);
    }

    private static TaskFileMounts.Entry entry(TaskFile file) {
        FileTarget target = file.target().orElseThrow();
        return new TaskFileMounts.Entry(file.content(), id(target.getUid()), id(target.getGid()), target.getMode());
    }

    private static Optional<Integer> id(String number) {
        return Optional.of(number.isEmpty() ? 0 : Integer.valueOf(number));
    }

    /** Asks for the mounts, as such that fail when the source is not there: binds would make an empty directory in its place. */
    CreateContainerCmd mount(CreateContainerCmd create, Path directory) {
        if (mounts.isEmpty()) {
            return create;
        }
        HostConfig host = Objects.requireNonNull(create.getHostConfig());
        List<Mount> all = new ArrayList<>(Objects.requireNonNullElse(host.getMounts(), List.of()));
        mounts.forEach((place, source) -> all.add(new Mount().withType(MountType.BIND)
                .withSource(directory.resolve(source).toString())
                .withTarget(place)
                .withReadOnly(true)));
        return create.withHostConfig(host.withMounts(all));
    }
}
