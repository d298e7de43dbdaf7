package dev.mure.manager.certificates;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.mure.trust.Certificates;
import dev.mure.trust.ServerCredentials;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.PrivateKey;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.pkcs.PKCS10CertificationRequest;

/**
 * An ACME authority with one order at a time, for the responses that Pebble cannot give: rate limits, outages and
 * renewal information. Verifies no signature and no challenge.
 */
final class StubAuthority implements AutoCloseable {

    /** An error response; the epoch stands for no Retry-After. */
    record Refusal(String type, Instant retryAfter) {}

    /** The error for each path that is refused. */
    final Map<String, Refusal> refusals = new ConcurrentHashMap<>();
    /** The payloads of all requests for a new order, and their times. */
    final List<String> orders = new CopyOnWriteArrayList<>();
    final List<Instant> orderTimes = new CopyOnWriteArrayList<>();
    final List<String> paths = new CopyOnWriteArrayList<>();
    /** The error type with which validations fail; empty if they succeed. */
    volatile String validationError = "";
    volatile boolean alreadyReplaced;
    /** The start of the renewal window, which lasts for an hour; empty if the authority has no such service. */
    volatile Optional<Instant> window = Optional.empty();

    private final HttpServer server;
    private final InstantSource clock;
    private final PrivateKey key = ServerCredentials.generateKey().getPrivate();
    private String status = "pending";
    private String chain = "";

    StubAuthority(InstantSource clock) throws IOException {
        this.clock = clock;
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0, "/", this::handle);
        server.start();
    }

    String directory() {
        return url() + "/directory";
    }

    private String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    private void handle(HttpExchange exchange) throws IOException {
        String path = exchange.getRequestURI().getPath().replaceFirst("^/renewal/.*", "/renewal");
        String request = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
        String payload = new String(field(request, "payload"), UTF_8);
        paths.add(path);
        if (path.equals("/new-order")) {
            orders.add(payload);
            orderTimes.add(clock.instant());
        }
        Refusal refusal = alreadyReplaced && payload.contains("replaces")
                ? new Refusal("alreadyReplaced", Instant.EPOCH)
                : refusals.get(path);
        if (refusal != null) {
            exchange.getResponseHeaders().add("Retry-After",
                    DateTimeFormatter.RFC_1123_DATE_TIME.format(refusal.retryAfter().atOffset(ZoneOffset.UTC)));
            send(exchange, 429, "application/problem+json", problem(refusal.type()));
        } else {
            exchange.getResponseHeaders().add("Location", url() + (path.equals("/account") ? path : "/order"));
            send(exchange, 200, path.equals("/chain") ? "application/pem-certificate-chain" : "application/json",
                    respond(path, payload));
        }
    }

    private String respond(String path, String payload) throws IOException {
        switch (path) {
            case "/new-order" -> status = "pending";
            case "/challenge" -> status = validationError.isEmpty() ? "ready" : "invalid";
            case "/finalize" -> issue(new PKCS10CertificationRequest(field(payload, "csr")));
            default -> {
            }
        }
        String challenge = "{'type': 'http-01', 'url': 'URL/challenge', 'token': 'dG9rZW4', 'status': 'pending'"
                + (status.equals("invalid") ? ", 'error': " + problem(validationError) : "") + "}";
        return switch (path) {
            case "/directory" -> "{'newNonce': 'URL/nonce', 'newAccount': 'URL/account', 'newOrder': 'URL/new-order'"
                    + (window.isPresent() ? ", 'renewalInfo': 'URL/renewal'}" : "}");
            case "/authorization" -> "{'challenges': [" + challenge + "]}";
            case "/challenge" -> challenge;
            case "/chain" -> chain;
            case "/renewal" -> "{'suggestedWindow': {'start': '" + window.orElseThrow() + "', 'end': '"
                    + window.orElseThrow().plus(Duration.ofHours(1)) + "'}}";
            default -> "{'status': '" + status + "', 'identifiers': [{'type': 'dns', 'value': '" + DomainFixture.NAME
                    + "'}], 'authorizations': ['URL/authorization'], 'finalize': 'URL/finalize',"
                    + " 'certificate': 'URL/chain'}";
        };
    }

    private void issue(PKCS10CertificationRequest request) throws IOException {
        X500Name issuer = new X500Name("CN=stub");
        Instant now = clock.instant();
        try {
            chain = Certificates.toPem(new X509v3CertificateBuilder(issuer, BigInteger.valueOf(orders.size()),
                    Date.from(now), Date.from(now.plus(Duration.ofDays(90))), issuer, request.getSubjectPublicKeyInfo())
                    .addExtension(Extension.subjectAlternativeName, false,
                            new GeneralNames(new GeneralName(GeneralName.dNSName, DomainFixture.NAME)))
                    .addExtension(Extension.authorityKeyIdentifier, false, new AuthorityKeyIdentifier(new byte[20]))
                    .build(new JcaContentSignerBuilder("SHA256withECDSA").build(key)).getEncoded());
        } catch (OperatorCreationException e) {
            throw new IOException(e);
        }
        status = "valid";
    }

    private static String problem(String type) {
        return "{'type': 'urn:ietf:params:acme:error:" + type + "', 'detail': 'refused as\\n" + type + "'}";
    }

    /** Returns the decoded value of a Base64 field in JSON; empty if there is none. */
    private static byte[] field(String json, String name) {
        Matcher value = Pattern.compile('"' + name + "\":\"([^\"]*)").matcher(json);
        return Base64.getUrlDecoder().decode(value.find() ? value.group(1) : "");
    }

    private void send(HttpExchange exchange, int code, String type, String text) throws IOException {
        byte[] body = text.replace("'URL/", "'" + url() + '/').replace('\'', '"').getBytes(UTF_8);
        boolean head = exchange.getRequestMethod().equals("HEAD");
        exchange.getResponseHeaders().add("Content-Type", type);
        exchange.getResponseHeaders().add("Replay-Nonce", "bm9uY2U");
        // Avoids the delayed acknowledgement that each response on a reused connection would wait for.
        exchange.getResponseHeaders().add("Connection", "close");
        try (exchange) {
            exchange.sendResponseHeaders(code, head ? -1 : body.length);
            exchange.getResponseBody().write(head ? new byte[0] : body);
        }
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
