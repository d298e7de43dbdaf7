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
 * How the engine gets into the registry of an image.
 *
 * @param login that came with the order, else that of the agent's user; empty if there is none
 * @param ofService whether it came with the order, so that every node has the same
 * @param trouble why the user's logins can't be read; empty if they can
 */
public record RegistryAccess(ImageName image, Optional<StoredLogin> login, boolean ofService, String trouble) {

    private static final Pattern LOGIN_WANTED = Pattern.compile(
            "no basic auth credentials|authentication required|unauthorized|incorrect username or password");
    private static final Pattern DENIED =
            Pattern.compile("denied|403 forbidden|authorization failed(?!: no basic auth)");
    /** What containerd puts before whatever a registry has against somebody. */
    private static final String PREFACE =
            "pull access denied, repository does not exist or may require authorization: ";

    /** Looks for the login. */
    public static RegistryAccess to(ImageName image, Optional<StoredLogin> given, DockerLogins own)
            throws InterruptedException {
        if (given.isPresent()) {
            return new RegistryAccess(image, given, true, "");
        }
        try {
            return new RegistryAccess(image, own.find(RegistryName.of(image.name())), false, "");
        } catch (IOException e) {
            // Most images need none.
            return new RegistryAccess(image, Optional.empty(), false, String.valueOf(e.getMessage()));
        }
    }

    /** The headers with which the engine is asked for something of the registry. */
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
        // An engine takes what has a plus or a slash for no login at all.
        return Base64.getUrlEncoder().encodeToString(json.toString().getBytes(StandardCharsets.UTF_8));
    }

    /** The only registry of which engines have mirrors. */
    boolean isOfHub() {
        return registry().equals(RegistryName.HUB);
    }

    private String registry() {
        return RegistryName.of(image.name());
    }

    /**
     * What an engine said when it did not get the image or news of it.
     *
     * @param reason in its own words
     */
    ContainerRuntimeException failure(String reason) {
        return new ContainerRuntimeException(EngineErrors.ofPull(image, reason), explained(reason));
    }

    /** Whether another node, which may have a login or the image, could do better. */
    boolean mayDifferElsewhere(String reason) {
        return EngineErrors.ofPull(image, reason) != ContainerRuntimeException.Kind.IMAGE
                || (!ofService && (isAbout(LOGIN_WANTED, reason) || isAbout(DENIED, reason)));
    }

    /** Whether the registry has no such image, as far as it tells. Some deny what they don't have, and then mention a login too. */
    boolean isUnknown(String reason) {
        return EngineErrors.ofPull(image, reason) == ContainerRuntimeException.Kind.IMAGE
                && (!isAbout(LOGIN_WANTED, reason) || isAbout(DENIED, reason));
    }

    /** That nothing is heard of the registry so far. */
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
