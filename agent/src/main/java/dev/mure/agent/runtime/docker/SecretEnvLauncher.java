package dev.mure.agent.runtime.docker;

import com.github.dockerjava.api.command.CreateContainerCmd;
import com.github.dockerjava.api.model.ContainerConfig;
import com.github.dockerjava.api.model.HostConfig;
import com.github.dockerjava.api.model.Mount;
import com.github.dockerjava.api.model.MountType;
import dev.mure.agent.files.SelinuxLabel;
import dev.mure.agent.runtime.BundledExecutable;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.v1.ContainerSpec;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Secrets as variables of a container's program. The engine would write variables to its disk, and into images that are made of the
 * container; so a small program of ours is the container's entrypoint, which reads them and becomes what the image or the spec wanted.
 *
 * @param program
 *            on this machine, where programs may be run: not in our memory
 */
record SecretEnvLauncher(BundledExecutable program) {

    /** Where containers have the program. */
    static final String PROGRAM = "/run/mure-with-secrets";
    /** Where containers have the secrets that become variables. */
    static final String DIRECTORY = "/run/mure-variables";

    /** In that directory, for this machine's processor; empty if there is none for it. */
    static Optional<SecretEnvLauncher> in(Path directory) throws IOException {
        try (InputStream resource =
                SecretEnvLauncher.class.getResourceAsStream("with-secrets-" + System.getProperty("os.arch"))) {
            return resource == null
                    ? Optional.empty()
                    : Optional.of(new SecretEnvLauncher(
                            new BundledExecutable(directory.resolve("with-secrets"), resource.readAllBytes())));
        }
    }

    /** What a container would run without us, which the image says where the spec does not. */
    static List<String> command(ContainerSpec spec, ContainerConfig image) throws ContainerRuntimeException {
        List<String> command = new ArrayList<>(spec.getCommandList());
        boolean imagesOwn = command.isEmpty();
        if (imagesOwn) {
            command.addAll(words(image.getEntrypoint()));
        }
        command.addAll(imagesOwn && spec.getArgsCount() == 0 ? words(image.getCmd()) : spec.getArgsList());
        if (command.isEmpty()) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.APPLICATION, "No command specified");
        }
        return command;
    }

    /** Where it is on this machine, for containers to run. */
    Path installed() throws ContainerRuntimeException {
        try {
            Path installed = program.installed();
            if (SelinuxLabel.isNeeded()) {
                SelinuxLabel.put(installed);
            }
            return installed;
        } catch (IOException e) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE,
                    "secrets can't be variables on this node now: " + e.getMessage(), e);
        }
    }

    /** Puts the program before a command. */
    static CreateContainerCmd wrap(CreateContainerCmd create, Path installed, List<String> command,
            List<String> variables) {
        List<String> entrypoint = new ArrayList<>(List.of(PROGRAM));
        variables.forEach(name -> entrypoint.add(name + "=" + DIRECTORY + '/' + name));
        entrypoint.add("--");
        HostConfig host = Objects.requireNonNull(create.getHostConfig());
        List<Mount> mounts = new ArrayList<>(Objects.requireNonNullElse(host.getMounts(), List.of()));
        mounts.add(new Mount().withType(MountType.BIND).withSource(installed.toString()).withTarget(PROGRAM)
                .withReadOnly(true));
        return create.withEntrypoint(entrypoint).withCmd(command).withHostConfig(host.withMounts(mounts));
    }

    private static List<String> words(String @Nullable [] words) {
        return words == null ? List.of() : Arrays.asList(words);
    }
}
