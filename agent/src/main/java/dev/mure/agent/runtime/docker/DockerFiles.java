package dev.mure.agent.runtime.docker;

import com.github.dockerjava.api.command.CreateContainerCmd;
import dev.mure.agent.files.TaskFile;
import dev.mure.agent.files.TaskFileMounts;
import dev.mure.agent.runtime.ContainerRequest;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ExistingContainer;
import dev.mure.agent.runtime.SpecSupport;
import dev.mure.agent.runtime.docker.engine.DaemonInfo;
import dev.mure.agent.runtime.docker.engine.ProcessConfig;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * Provides secrets and configs to containers, and reports the corresponding spec fields as unsupported if this node
 * cannot provide them.
 */
public final class DockerFiles implements AutoCloseable {

    /** For an agent whose in-memory files the engine cannot access. */
    public static final DockerFiles NONE = new DockerFiles(Optional.empty(), Optional.empty());

    private final Optional<TaskFileMounts> directories;
    private final Optional<SecretEnvLauncher> launcher;
    /** Taken from the engine's latest description. */
    private volatile RemappedRoot remappedRoot = RemappedRoot.IDENTITY;

    private DockerFiles(Optional<TaskFileMounts> directories, Optional<SecretEnvLauncher> launcher) {
        this.directories = directories;
        this.launcher = launcher;
    }

    /**
     * Creates an instance for an agent on the engine's host.
     *
     * @param tmpfs the mount point of the tmpfs, which is mounted on demand
     * @param launcherDirectory the directory in which the launcher executable is installed
     */
    public static DockerFiles in(Path tmpfs, Path launcherDirectory) throws IOException {
        return new DockerFiles(TaskFileMounts.mountedAt(tmpfs), SecretEnvLauncher.in(launcherDirectory));
    }

    /** Marks the file features that this engine's containers cannot use as unsupported. */
    SpecSupport restrict(SpecSupport support, DaemonInfo engine) {
        Optional<RemappedRoot> engineRoot = directories.flatMap(_ -> RemappedRoot.of(engine));
        if (engineRoot.isEmpty()) {
            return support.without("container.secrets", "container.configs");
        }
        remappedRoot = engineRoot.get();
        return launcher.isEmpty() ? support.without("container.secrets.env") : support;
    }

    /** Writes a container's files. Called before the container is created and before each start. */
    void write(String taskId, List<TaskFile> files) throws ContainerRuntimeException {
        if (files.isEmpty()) {
            return;
        }
        TaskFileMounts tmpfs = directories
                .orElseThrow(() -> new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE,
                        files.getFirst()
                                + ": this node can't provide it to containers: its agent must be root on the engine's machine"));
        try {
            tmpfs.write(taskId, remappedRoot.remapOwners(ContainerFiles.of(files).entries()));
        } catch (IOException | UncheckedIOException e) {
            throw storageFailure(e);
        }
    }

    /** True if a secret is exposed as an environment variable, which requires the image's entrypoint and command. */
    static boolean hasSecretVariables(ContainerRequest request) {
        return request.files().stream().anyMatch(file -> !file.env().isEmpty());
    }

    /**
     * Returns a function that adds the files to a create command.
     *
     * @param image the image's configuration; present if the request has secrets as environment variables
     */
    UnaryOperator<CreateContainerCmd> createCustomizer(ContainerRequest request, Optional<ProcessConfig> image)
            throws ContainerRuntimeException {
        if (request.files().isEmpty() || directories.isEmpty()) {
            return UnaryOperator.identity();
        }
        ContainerFiles files = ContainerFiles.of(request.files());
        Path directory = directories.get().directoryOf(request.taskId());
        if (image.isEmpty()) {
            return create -> files.addMounts(create, directory);
        }
        SecretEnvLauncher envLauncher =
                launcher.orElseThrow(() -> new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE,
                        "secrets can't be passed as environment variables on this node: there is no launcher for"
                                + " its architecture"));
        List<String> command = SecretEnvLauncher.command(request.spec(), image.get());
        Path launcherPath = envLauncher.install();
        return create -> SecretEnvLauncher.wrap(files.addMounts(create, directory), launcherPath, command,
                files.variables());
    }

    void delete(String taskId) throws ContainerRuntimeException {
        if (directories.isPresent()) {
            try {
                directories.get().delete(taskId);
            } catch (IOException | UncheckedIOException e) {
                throw storageFailure(e);
            }
        }
    }

    /** Removes the files that a crash left behind for containers that no longer exist. */
    void sweep(List<ExistingContainer> existing) throws ContainerRuntimeException {
        if (directories.isPresent()) {
            try {
                directories.get().sweep(existing.stream().map(container -> container.container().taskId()).toList());
            } catch (IOException | UncheckedIOException e) {
                throw storageFailure(e);
            }
        }
    }

    private static ContainerRuntimeException storageFailure(Exception e) {
        return new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE,
                "secrets and configs can't be kept in memory: " + e.getMessage(), e);
    }

    @Override
    public void close() {
        directories.ifPresent(TaskFileMounts::close);
    }
}
