package dev.mure.agent.runtime.docker.images;

import com.google.gson.JsonObject;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.docker.engine.EngineErrors;
import dev.mure.node.registry.DockerLogins;
import dev.mure.node.registry.ImageName;
import dev.mure.node.registry.RegistryName;
import dev.mure.node.registry.StoredLogin;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * An image with the credentials that the engine uses for its registry.
 *
 * @param login the login from the assignment, otherwise that of the agent's user; empty if there is none
 * @param loginFromService true if the login came with the assignment, so that every node has the same one
 * @param loginError the reason why the user's logins could not be read; empty if they could
 */
public record RegistryAccess(ImageName image, Optional<StoredLogin> login, boolean ofService, String trouble) {

    private static final Pattern LOGIN_WANTED = Pattern.compile(
            "no basic auth credentials|authentication required|unauthorized|incorrect username or password");
    private static final Pattern DENIED =
            Pattern.compile("denied|403 forbidden|authorization failed(?!: no basic auth)");
    /** The prefix that containerd adds to every authorization error of a registry. */
    private static final String PREFACE =
            "pull access denied, repository does not exist or may require authorization: ";

    /** Uses the service's login if there is one, otherwise looks up the login of the agent's user. */
    public static RegistryAccess to(ImageName image, Optional<StoredLogin> given, DockerLogins own)
            throws InterruptedException {
        if (given.isPresent()) {
            return new RegistryAccess(image, given, true, "");
        }
        try {
            return new RegistryAccess(image, own.find(RegistryName.of(image.name())), false, "");
        } catch (IOException e) {
            // Most images need no login.
            return new RegistryAccess(image, Optional.empty(), false, String.valueOf(e.getMessage()));
        }
    }

    /** Returns the authentication headers for engine requests that access the registry. */
    Map<String, String> headers() {
        return login.map(known -> Map.of("X-Registry-Auth", encoded(known))).orElse(Map.of());
    }

    private String encoded(StoredLogin known) {
        JsonObject json = new JsonObject();
        if (known.identityToken().isEmpty()) {
            json.addProperty("username", known.username());
            json.addProperty("password", known.password());
        } else {
            json.addProperty("identitytoken", known.identityToken());
        }
        json.addProperty("serveraddress", RegistryName.address(registry()));
        // URL-safe Base64 is required: the engine treats a value with a plus or a slash as no login.
        return Base64.getUrlEncoder().encodeToString(json.toString().getBytes(StandardCharsets.UTF_8));
    }

    /** Docker Hub is the only registry for which engines use mirrors. */
    boolean isOfHub() {
        return registry().equals(RegistryName.HUB);
    }

    private String registry() {
        return RegistryName.of(image.name());
    }

    /**
     * Converts the error of a failed pull or lookup to an exception.
     *
     * @param reason the engine's error message
     */
    ContainerRuntimeException failure(String reason) {
        return new ContainerRuntimeException(EngineErrors.ofPull(image, reason), explained(reason));
    }

    /** Returns true if another node, which may have a login or the image, could succeed. */
    boolean mayDifferElsewhere(String reason) {
        return EngineErrors.ofPull(image, reason) != ContainerRuntimeException.Kind.IMAGE
                || (!ofService && (isAbout(LOGIN_WANTED, reason) || isAbout(DENIED, reason)));
    }

    /**
     * Returns true if the registry's error indicates that the image does not exist. Some registries deny access to
     * unknown images, and then also mention a login.
     */
    boolean isUnknown(String reason) {
        return EngineErrors.ofPull(image, reason) == ContainerRuntimeException.Kind.IMAGE
                && (!isAbout(LOGIN_WANTED, reason) || isAbout(DENIED, reason));
    }

    /** Returns the message that the registry has not responded yet. */
    String silence() {
        return "registry " + registry() + " does not answer";
    }

    private String explained(String words) {
        String reason = words.strip().replaceAll("\\s*\\R\\s*", ", ");
        ContainerRuntimeException.Kind kind = EngineErrors.ofPull(image, reason);
        if (kind == ContainerRuntimeException.Kind.REGISTRY) {
            return "registry " + registry()
                    + (EngineErrors.isBusy(image, reason) ? " is busy (" : " is out of reach (")
                    + reason + ")";
        }
        if (kind != ContainerRuntimeException.Kind.IMAGE) {
            return "pulling " + image.reference() + " failed: " + reason;
        }
        boolean denied = isAbout(DENIED, reason);
        boolean wantsLogin = isAbout(LOGIN_WANTED, reason);
        String again =
                "'" + RegistryName.loginCommand(registry()) + "', then 'mure service update --with-registry-auth'";
        if (login.isEmpty() && wantsLogin && !denied) {
            return "no login for registry " + registry() + ", which wants one for " + image.reference() + ": run "
                    + again
                    + (trouble.isEmpty() ? "" : " (" + trouble + ")");
        }
        if (login.isPresent() && (wantsLogin || denied)) {
            return "registry " + registry() + " refuses " + image.reference() + " to the " + login.get() + " (" + reason
                    + "): run " + again;
        }
        return "No such image: " + image.reference() + " (pull failed: " + reason + ")";
    }

    private static boolean isAbout(Pattern pattern, String reason) {
        return pattern.matcher(reason.toLowerCase(Locale.ROOT).replace(PREFACE, "")).find();
    }
}
