package dev.mure.cli.command.service.flags;

import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.process.CliEnvironment;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.node.registry.DockerLogins;
import dev.mure.node.registry.RegistryName;
import dev.mure.v1.ImageChoice;
import dev.mure.v1.RegistryLogin;
import java.io.IOException;
import java.util.Optional;

/**
 * The image flags of {@code create} and {@code update}: resolving the tag to a digest, and the registry login with
 * which nodes pull the image.
 */
public final class ImageFlags {
    private static final String WITH_REGISTRY_AUTH = "--with-registry-auth";
    private static final String NO_RESOLVE_IMAGE = "--no-resolve-image";

    private ImageFlags() {}

    public static FlagSpecs declare(FlagSpecs specs) {
        return specs
                .flag(WITH_REGISTRY_AUTH,
                        "Send your registry credentials from 'docker login' to the nodes.")
                .flag(NO_RESOLVE_IMAGE,
                        "Do not query the registry to resolve the image digest and supported platforms.");
    }

    /** Returns the resolution mode for an image that this command sets. */
    public static ImageChoice choice(Flags flags) {
        return flags.isSet(NO_RESOLVE_IMAGE) ? ImageChoice.IMAGE_CHOICE_UNSPECIFIED : ImageChoice.IMAGE_CHOICE_LOOK_UP;
    }

    /** Returns the user's login for the image's registry, if {@code --with-registry-auth} is given. */
    public static Optional<RegistryLogin> login(Flags flags, CliEnvironment environment, String image) {
        if (!flags.isSet(WITH_REGISTRY_AUTH)) {
            return Optional.empty();
        }
        String registry = RegistryName.of(image);
        return Optional.of(storedLogin(environment, registry)
                .orElseThrow(() -> new CommandException(ExitCode.FAILURE, "no login for registry " + registry
                        + ": run '" + RegistryName.loginCommand(registry) + "' first; nothing was changed")));
    }

    /** Returns the login that {@code docker login} has stored for a registry. */
    public static Optional<RegistryLogin> storedLogin(CliEnvironment environment, String registry) {
        try {
            return DockerLogins.of(environment.variables()).showingHelperErrors().find(registry)
                    .map(stored -> RegistryLogin.newBuilder().setRegistry(registry).setUsername(stored.username())
                            .setPassword(stored.password()).setIdentityToken(stored.identityToken()).build());
        } catch (IOException e) {
            throw new CommandException(ExitCode.FAILURE, WITH_REGISTRY_AUTH + ": " + e.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CommandException(ExitCode.FAILURE, WITH_REGISTRY_AUTH + ": interrupted; nothing was changed");
        }
    }
}
