package dev.mure.manager.api.docker;

import dev.mure.docker.JsonObjectReader;
import dev.mure.docker.InvalidFieldException;
import dev.mure.node.registry.ImageName;
import dev.mure.v1.RegistryLogin;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Optional;

/** The login that clients send along with {@code --with-registry-auth}. */
final class RegistryAuth {

    private RegistryAuth() {}

    /** For the registry of that image; empty if there is none, or none in it. */
    static Optional<RegistryLogin> of(DockerRequest request, String image) throws DockerApiException, InvalidFieldException {
        if (request.registryLogin().isEmpty()) {
            return Optional.empty();
        }
        JsonObjectReader fields = new JsonObjectReader(DockerRequest.object(decoded(request.registryLogin()), "X-Registry-Auth header"));
        RegistryLogin login = RegistryLogin.newBuilder()
                .setRegistry(ImageName.parse(image).registry())
                .setUsername(fields.text("username"))
                .setPassword(fields.text("password"))
                .setIdentityToken(fields.text("identitytoken"))
                .build();
        return login.getPassword().isEmpty() && login.getIdentityToken().isEmpty()
                ? Optional.empty()
                : Optional.of(login);
    }

    private static String decoded(String header) throws DockerApiException {
        try {
            // Some clients use the other alphabet.
            return new String(Base64.getUrlDecoder().decode(header.replace('+', '-').replace('/', '_')),
                    StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            throw new DockerApiException(400, "the X-Registry-Auth header is not base64");
        }
    }
}
