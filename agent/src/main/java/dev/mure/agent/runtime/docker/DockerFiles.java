package dev.mure.agent.runtime.docker;

import com.github.dockerjava.api.command.CreateContainerCmd;
import com.github.dockerjava.api.model.ContainerConfig;
import com.github.dockerjava.api.model.Info;
import dev.mure.agent.files.TaskFile;
import dev.mure.agent.files.TaskFileMounts;
import dev.mure.agent.runtime.ContainerRequest;
import dev.mure.agent.runtime.ExistingContainer;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.SpecSupport;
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
    private volatile RemappedRoot root = RemappedRoot.OURS;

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
    public static DockerFiles in(Path memory, Path programs) throws IOException {
        return new DockerFiles(TaskFileMounts.mountedAt(memory), SecretEnvLauncher.in(programs));
    }

    /** Marks the file features that this engine's containers cannot use as unsupported. */
    SpecSupport limit(SpecSupport support, Info engine) {
        Optional<RemappedRoot> said = directories.flatMap(_ -> RemappedRoot.of(engine));
        if (said.isEmpty()) {
            return support.without("container.secrets", "container.configs");
        }
        root = said.get();
        return launcher.isEmpty() ? support.without("container.secrets.env") : support;
    }

    /** Writes a container's files. Called before the container is created and before each start. */
    void write(String taskId, List<TaskFile> files) throws ContainerRuntimeException {
        if (files.isEmpty()) {
            return;
        }
        TaskFileMounts memory = directories.orElseThrow(() -> new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE,
                files.getFirst() + ": this node can't give it to containers: its agent must be root on the engine's"
                        + " machine"));
        try {
            memory.write(taskId, root.owning(ContainerFiles.of(files).entries()));
        } catch (IOException | UncheckedIOException e) {
            throw trouble(e);
        }
    }

    /** True if a secret is exposed as an environment variable, which requires the image's entrypoint and command. */
    static boolean haveVariables(ContainerRequest request) {
        return request.files().stream().anyMatch(file -> !file.env().isEmpty());
    }

    /**
     * Returns a function that adds the files to a create command.
     *
     * @param image the image's configuration; present if the request has secrets as environment variables
     */
    UnaryOperator<CreateContainerCmd> addition(ContainerRequest request, Optional<ContainerConfig> image)
            throws ContainerRuntimeException {
        if (request.files().isEmpty() || directories.isEmpty()) {
            return UnaryOperator.identity();
        }
        ContainerFiles files = ContainerFiles.of(request.files());
        Path directory = directories.get().of(request.taskId());
        if (image.isEmpty()) {
            return create -> files.mount(create, directory);
        }
        SecretEnvLauncher program = launcher.orElseThrow(() -> new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE,
                "secrets can't be variables on this node: there is no launcher for its processor"));
        List<String> command = SecretEnvLauncher.command(request.spec(), image.get());
        Path installed = program.installed();
        return create -> SecretEnvLauncher.wrap(files.mount(create, directory), installed, command, files.variables());
    }

    void delete(String taskId) throws ContainerRuntimeException {
        if (directories.isPresent()) {
            try {
                directories.get().delete(taskId);
            } catch (IOException | UncheckedIOException e) {
                throw trouble(e);
            }
        }
    }

    /** Removes the files that a crash left behind for containers that no longer exist. */
    void sweep(List<ExistingContainer> held) throws ContainerRuntimeException {
        if (directories.isPresent()) {
            try {
                directories.get().sweep(held.stream().map(found -> found.container().taskId()).toList());
            } catch (IOException | UncheckedIOException e) {
                throw trouble(e);
            }
        }
    }

    private static ContainerRuntimeException trouble(Exception e) {
        return new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE,
                "secrets and configs can't be kept in memory: " + e.getMessage(), e);
    }

    @Override
    public void close() {
        directories.ifPresent(TaskFileMounts::close);
    }
}
