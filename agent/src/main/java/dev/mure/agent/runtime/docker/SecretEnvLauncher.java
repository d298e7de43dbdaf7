package dev.mure.agent.runtime.docker;

import com.github.dockerjava.api.command.CreateContainerCmd;
import com.github.dockerjava.api.model.HostConfig;
import com.github.dockerjava.api.model.Mount;
import com.github.dockerjava.api.model.MountType;
import dev.mure.agent.files.SelinuxLabel;
import dev.mure.agent.runtime.BundledExecutable;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.docker.engine.ProcessConfig;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.TaskCommand;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Exposes secrets as environment variables of a container's process. The engine would write variables to its disk and
 * into images committed from the container, so a small launcher becomes the entrypoint instead: it reads the secrets
 * and execs the original command.
 *
 * @param executable the launcher on this host; not stored in the tmpfs, which forbids execution
 */
record SecretEnvLauncher(BundledExecutable executable) {

    /** The launcher's path in containers. */
    static final String LAUNCHER_PATH = "/run/mure-with-secrets";
    /** The directory in containers with the secrets that become variables. */
    static final String VARIABLES_DIRECTORY = "/run/mure-variables";

    /**
     * Returns the launcher for this host's architecture, to be installed in the directory; empty if none is bundled for
     * the architecture.
     */
    static Optional<SecretEnvLauncher> in(Path directory) throws IOException {
        try (InputStream resource =
                SecretEnvLauncher.class.getResourceAsStream("with-secrets-" + System.getProperty("os.arch"))) {
            return resource == null
                    ? Optional.empty()
                    : Optional.of(new SecretEnvLauncher(
                            new BundledExecutable(directory.resolve("with-secrets"), resource.readAllBytes())));
        }
    }

    /**
     * Returns the command that the container would run without the launcher, with the image's defaults where the spec
     * sets none.
     */
    static List<String> command(ContainerSpec spec, ProcessConfig image) throws ContainerRuntimeException {
        List<String> command = new ArrayList<>(spec.getCommandList());
        boolean useImageEntrypoint = command.isEmpty();
        if (useImageEntrypoint) {
            command.addAll(image.entrypoint());
        }
        command.addAll(
                useImageEntrypoint && spec.getArgsCount() == 0 ? image.command() : spec.getArgsList());
        if (command.isEmpty()) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.APPLICATION, "No command specified");
        }
        return command;
    }

    /** Installs the launcher if necessary, and returns its path on this host. */
    Path install() throws ContainerRuntimeException {
        try {
            Path hostPath = executable.install();
            if (SelinuxLabel.isNeeded()) {
                SelinuxLabel.apply(hostPath);
            }
            return hostPath;
        } catch (IOException e) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE,
                    "secrets can't be passed as environment variables on this node now: " + e.getMessage(), e);
        }
    }

    /** Mounts the launcher and makes it the entrypoint that runs the command. */
    static CreateContainerCmd wrap(CreateContainerCmd create, Path hostPath, List<String> command,
            List<String> variables) {
        List<String> entrypoint = new ArrayList<>(List.of(LAUNCHER_PATH));
        variables.forEach(name -> entrypoint.add(variableArgument(name)));
        entrypoint.add("--");
        HostConfig hostConfig = Objects.requireNonNull(create.getHostConfig());
        List<Mount> mounts = new ArrayList<>(Objects.requireNonNullElse(hostConfig.getMounts(), List.of()));
        mounts.add(new Mount().withType(MountType.BIND).withSource(hostPath.toString()).withTarget(LAUNCHER_PATH)
                .withReadOnly(true));
        return create.withEntrypoint(entrypoint).withCmd(command).withHostConfig(hostConfig.withMounts(mounts));
    }

    /**
     * Runs an exec command through the container's launcher, if it has one, so that the command gets the same secrets
     * and the engine again sees only their names. The command's own variables take precedence.
     */
    static TaskCommand wrap(TaskCommand command, ProcessConfig container) {
        List<String> entrypoint = container.entrypoint();
        if (entrypoint.indexOf(LAUNCHER_PATH) != 0) {
            return command;
        }
        List<String> launcher = new ArrayList<>(entrypoint);
        for (String assignment : command.getEnvList()) {
            launcher.remove(variableArgument(assignment.split("=", 2)[0]));
        }
        return command.toBuilder().clearCommand().addAllCommand(launcher).addAllCommand(command.getCommandList())
                .build();
    }

    private static String variableArgument(String name) {
        return name + '=' + VARIABLES_DIRECTORY + '/' + name;
    }
}
