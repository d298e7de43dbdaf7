package dev.mure.manager.api.docker;

import dev.mure.docker.InvalidFieldException;
import dev.mure.docker.JsonObjectReader;
import dev.mure.node.registry.ImageName;
import dev.mure.v1.RegistryLogin;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Optional;

/** Parses the registry credentials that clients send with {@code --with-registry-auth}. */
final class RegistryAuth {

    private RegistryAuth() {}

    /** Returns the login for the image's registry; empty if the header is absent or has no credentials. */
    static Optional<RegistryLogin> of(DockerRequest request, String image)
            throws DockerApiException, InvalidFieldException {
        if (request.registryLogin().isEmpty()) {
            return Optional.empty();
        }
        JsonObjectReader fields = new JsonObjectReader(
                DockerRequest.parseObject(decode(request.registryLogin()), "X-Registry-Auth header"));
        RegistryLogin login = RegistryLogin.newBuilder()
                .setRegistry(ImageName.parse(image).registry())
                .setUsername(fields.string("username"))
                .setPassword(fields.string("password"))
                .setIdentityToken(fields.string("identitytoken"))
                .build();
        return login.getPassword().isEmpty() && login.getIdentityToken().isEmpty()
                ? Optional.empty()
                : Optional.of(login);
    }

    private static String decode(String header) throws DockerApiException {
        try {
            // Some clients use the standard Base64 alphabet instead of the URL-safe one.
            return new String(Base64.getUrlDecoder().decode(header.replace('+', '-').replace('/', '_')),
                    StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            throw new DockerApiException(400, "the X-Registry-Auth header is not base64");
        }
    }
}
