package dev.mure.agent.runtime.docker.images;

import com.google.protobuf.ByteString;
import dev.mure.agent.json.JsonView;
import dev.mure.agent.runtime.images.BlobDigest;
import dev.mure.node.Architecture;
import dev.mure.node.Platform;
import dev.mure.node.registry.ImageName;
import dev.mure.node.registry.StoredLogin;
import dev.mure.v1.ImageDetails;
import dev.mure.v1.ImagePlatform;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLSocketFactory;

/**
 * Reads one image's config from one registry endpoint, using the OCI distribution API. The engine cannot do that
 * without pulling every layer.
 */
final class RegistryClient {

    private static final String MANIFEST_TYPES = String.join(", ", "application/vnd.oci.image.index.v1+json",
            "application/vnd.oci.image.manifest.v1+json", "application/vnd.docker.distribution.manifest.list.v2+json",
            "application/vnd.docker.distribution.manifest.v2+json");
    private static final int MAX_BYTES = 4 << 20;
    private static final int MAX_REDIRECTS = 5;

    private record Response(int status, String challenge, String location, ByteString body) {}

    private final URI base;
    private final ImageName image;
    private final Optional<StoredLogin> login;
    private final SSLSocketFactory socketFactory;
    private final int timeoutMillis;
    private String authorization = "";

    /**
     * @param image must have a digest
     */
    RegistryClient(URI base, ImageName image, Optional<StoredLogin> login, SSLSocketFactory socketFactory,
            Duration timeout) {
        this.base = base;
        this.image = image;
        this.login = login;
        this.socketFactory = socketFactory;
        this.timeoutMillis = Math.clamp(timeout.toMillis(), 1, Integer.MAX_VALUE);
    }

    /**
     * Returns the image's details. For an index these are all its platforms, and the volumes of the image for this
     * host's platform, or else of the first image.
     */
    ImageDetails fetchDetails() throws IOException {
        JsonView manifest = fetch("manifests", image.digest().orElseThrow());
        List<JsonView> entries = manifest.objects("manifests").stream()
                .filter(entry -> !platform(entry).string("architecture").equals("unknown"))
                .toList();
        if (entries.isEmpty()) {
            return fetchConfig(manifest);
        }
        String hostArchitecture = Architecture.normalize(Platform.architecture());
        JsonView selected = entries.stream()
                .filter(entry -> platform(entry).string("architecture").equals(hostArchitecture)
                        && platform(entry).string("os").equals(Platform.os()))
                .findFirst()
                .orElse(entries.getFirst());
        List<ImagePlatform> platforms = ImageJson.platforms(entries.stream().map(RegistryClient::platform));
        return fetchConfig(fetch("manifests", selected.string("digest"))).toBuilder()
                .clearPlatforms()
                .addAllPlatforms(platforms)
                .build();
    }

    private static JsonView platform(JsonView entry) {
        return entry.object("platform");
    }

    private ImageDetails fetchConfig(JsonView manifest) throws IOException {
        return ImageJson.details(fetch("blobs", manifest.object("config").string("digest")));
    }

    private JsonView fetch(String kind, String digest) throws IOException {
        if (!digest.matches("sha256:[0-9a-f]{64}")) {
            throw new IOException("a manifest has no SHA-256 digest for its parts");
        }
        URI url = base.resolve("v2/" + image.path() + '/' + kind + '/' + digest);
        Response response = send(url, authorization, "");
        if (response.status == HttpURLConnection.HTTP_UNAUTHORIZED && authorization.isEmpty()) {
            authorization = authorize(response.challenge);
            response = send(url, authorization, "");
        }
        for (int i = 0; i < MAX_REDIRECTS && !response.location.isEmpty(); i++) {
            // Blobs are often redirected to third-party storage, which must not receive the credentials.
            url = url.resolve(response.location);
            boolean sameOrigin = Objects.equals(url.getAuthority(), base.getAuthority())
                    && base.getScheme().equals(url.getScheme());
            response = send(url, sameOrigin ? authorization : "", "");
        }
        byte[] body = bodyOf(response);
        if (!digest.equals(BlobDigest.of(body))) {
            throw new IOException("the content of " + digest + " does not match its digest");
        }
        return JsonView.parse(body);
    }

    private String authorize(String challenge) throws IOException {
        String basic = login.filter(credentials -> credentials.identityToken().isEmpty())
                .map(credentials -> "Basic " + Base64.getEncoder()
                        .encodeToString((credentials.username() + ':' + credentials.password())
                                .getBytes(StandardCharsets.UTF_8)))
                .orElse("");
        if (!challenge.toLowerCase(Locale.ROOT).startsWith("bearer ")) {
            return basic;
        }
        String realm = parameter(challenge, "realm");
        String query = "service=" + urlEncode(parameter(challenge, "service")) + "&scope="
                + urlEncode("repository:" + image.path() + ":pull");
        String refreshToken = login.map(StoredLogin::identityToken).orElse("");
        JsonView tokenResponse = JsonView.parse(bodyOf(refreshToken.isEmpty()
                ? send(URI.create(realm + (realm.contains("?") ? '&' : '?') + query), basic, "")
                : send(URI.create(realm), "",
                        query + "&grant_type=refresh_token&client_id=mure&refresh_token=" + urlEncode(refreshToken))));
        String token = tokenResponse.string("token");
        return "Bearer " + (token.isEmpty() ? tokenResponse.string("access_token") : token);
    }

    /** @param form the body of a POST; empty for a GET */
    private Response send(URI url, String credentials, String form) throws IOException {
        if (!"https".equals(url.getScheme()) && !base.getScheme().equals(url.getScheme())) {
            throw new IOException("the registry refers to an address without TLS");
        }
        HttpURLConnection connection = (HttpURLConnection) url.toURL().openConnection();
        try {
            if (connection instanceof HttpsURLConnection secure) {
                secure.setSSLSocketFactory(socketFactory);
            }
            connection.setConnectTimeout(timeoutMillis);
            connection.setReadTimeout(timeoutMillis);
            connection.setInstanceFollowRedirects(false);
            connection.setRequestProperty("Accept", MANIFEST_TYPES + ", */*");
            if (!credentials.isEmpty()) {
                connection.setRequestProperty("Authorization", credentials);
            }
            if (!form.isEmpty()) {
                connection.setDoOutput(true);
                try (OutputStream out = connection.getOutputStream()) {
                    out.write(form.getBytes(StandardCharsets.UTF_8));
                }
            }
            return read(connection);
        } finally {
            connection.disconnect();
        }
    }

    private static Response read(HttpURLConnection connection) throws IOException {
        int status = connection.getResponseCode();
        if (status != HttpURLConnection.HTTP_OK) {
            return new Response(status, Objects.requireNonNullElse(connection.getHeaderField("WWW-Authenticate"), ""),
                    Objects.requireNonNullElse(connection.getHeaderField("Location"), ""), ByteString.EMPTY);
        }
        try (InputStream in = connection.getInputStream()) {
            return new Response(status, "", "", ByteString.copyFrom(in.readNBytes(MAX_BYTES)));
        }
    }

    private static byte[] bodyOf(Response response) throws IOException {
        if (response.status != HttpURLConnection.HTTP_OK) {
            throw new IOException("the registry returned status " + response.status);
        }
        return response.body.toByteArray();
    }

    private static String parameter(String challenge, String name) {
        Matcher matcher = Pattern.compile("\\b" + name + "=\"([^\"]*)\"").matcher(challenge);
        return matcher.find() ? matcher.group(1) : "";
    }

    private static String urlEncode(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8);
    }
}
