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

/** Brings secrets and configs into containers, and refuses by name what this node has no means for. */
public final class DockerFiles implements AutoCloseable {

    /** Of an agent whose memory the engine doesn't see. */
    public static final DockerFiles NONE = new DockerFiles(Optional.empty(), Optional.empty());

    private final Optional<TaskFileMounts> directories;
    private final Optional<SecretEnvLauncher> launcher;
    /** As the engine said last. */
    private volatile RemappedRoot root = RemappedRoot.OURS;

    private DockerFiles(Optional<TaskFileMounts> directories, Optional<SecretEnvLauncher> launcher) {
        this.directories = directories;
        this.launcher = launcher;
    }

    /**
     * Of an agent on the engine's machine.
     *
     * @param memory
     *            where a filesystem in memory is mounted when it is needed
     * @param programs
     *            where a program for containers may lie
     */
    public static DockerFiles in(Path memory, Path programs) throws IOException {
        return new DockerFiles(TaskFileMounts.mountedAt(memory), SecretEnvLauncher.in(programs));
    }

    /** What containers of that engine can have. */
    SpecSupport limit(SpecSupport support, Info engine) {
        Optional<RemappedRoot> said = directories.flatMap(_ -> RemappedRoot.of(engine));
        if (said.isEmpty()) {
            return support.without("container.secrets", "container.configs");
        }
        root = said.get();
        return launcher.isEmpty() ? support.without("container.secrets.env") : support;
    }

    /** Writes those of a container, before it is made and before each start. */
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

    /** Whether what the image would run has to be known. */
    static boolean haveVariables(ContainerRequest request) {
        return request.files().stream().anyMatch(file -> !file.env().isEmpty());
    }

    /**
     * How they are added to what the engine is asked for.
     *
     * @param image
     *            of a request with variables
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

    /** Removes what a crash left of containers that are gone. */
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
