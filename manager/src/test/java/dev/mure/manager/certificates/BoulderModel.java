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
import java.util.function.Consumer;
import java.util.function.Predicate;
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
import org.jspecify.annotations.Nullable;

/**
 * An ACME authority with one order at a time and a simulated clock, modelled on the source of Boulder, the server of
 * Let's Encrypt. Verifies no signature. As in Boulder:
 *
 * <ul>
 * <li>A challenge stays pending while it is validated, and a second request for it is a conflict
 * ({@code ra.PerformValidation}, {@code sa.SetAuthzProcessing}).
 * <li>A new order is the pending one, if there is one ({@code ra.NewOrder}).
 * <li>An order is processing after its finalization, with a Retry-After ({@code wfe.FinalizeOrder}).
 * <li>Every request of a deactivated account is unauthorized ({@code wfe.lookupJWK}, {@code wfe.NewAccount}).
 * </ul>
 */
final class BoulderModel implements AutoCloseable {

    /** An error response; the epoch stands for no Retry-After. */
    record Refusal(String type, Instant retryAfter) {}

    /** Stands for the empty error that ZeroSSL sends. */
    static final String NO_TYPE = "none";

    private static final String TOKEN = "dG9rZW4";
    private static final Map<String, Integer> STATUS_CODES = Map.of("unauthorized", 403, "conflict", 409,
            "alreadyReplaced", 409, "rateLimited", 429, "serverInternal", 500);

    /** The error for each path that is refused. */
    final Map<String, Refusal> refusals = new ConcurrentHashMap<>();
    /** The payloads of all requests for a new order, and their times. */
    final List<String> orders = new CopyOnWriteArrayList<>();
    final List<Instant> orderTimes = new CopyOnWriteArrayList<>();
    final List<String> paths = new CopyOnWriteArrayList<>();
    /** The payloads of all requests that change an account. */
    final List<String> accountUpdates = new CopyOnWriteArrayList<>();
    /** The error type with which validations fail; empty if they succeed when the token is served. */
    volatile String validationError = "";
    /** The time from the request to validate until the token is fetched. */
    volatile Duration validationTime = Duration.ZERO;
    volatile Duration lifetime = Duration.ofDays(90);
    volatile Duration issuanceTime = Duration.ZERO;
    /** The Retry-After header of responses that are no errors; empty for none. */
    volatile String pollRetryAfter = "";
    /** Called with the path of a request that has taken effect, before the response is sent. */
    volatile Consumer<String> beforeResponse = _ -> {};
    volatile boolean alreadyReplaced;
    /** Replaces the response to a poll of the order, unless it is empty. */
    volatile String orderResponse = "";
    /** The start of the renewal window, which lasts for an hour; empty if the authority has no such service. */
    volatile Optional<Instant> window = Optional.empty();

    private final HttpServer server;
    private final InstantSource clock;
    private final PrivateKey key = ServerCredentials.generateKey().getPrivate();
    private final Predicate<String> servesToken;
    /** The keys of the accounts; an account's number is its index. */
    private final List<String> accounts = new CopyOnWriteArrayList<>();
    private volatile int deactivatedAccounts;
    private String status = "";
    private String error = "";
    /** The end of the validation or issuance in progress. */
    private Optional<Instant> busyUntil = Optional.empty();
    private String chain = "";

    BoulderModel(InstantSource clock, Predicate<String> servesToken) throws IOException {
        this.clock = clock;
        this.servesToken = servesToken;
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0, "/", this::handle);
        server.start();
    }

    String directory() {
        return url() + "/directory";
    }

    int accountCount() {
        return accounts.size();
    }

    void deactivateAccounts() {
        deactivatedAccounts = accounts.size();
    }

    private String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    private void handle(HttpExchange exchange) throws IOException {
        String path = exchange.getRequestURI().getPath().replaceFirst("^(/renewal|/registration)/.*", "$1");
        String request = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
        String payload = new String(decode(request, "payload"), UTF_8);
        paths.add(path);
        if (path.equals("/new-order")) {
            orders.add(payload);
            orderTimes.add(clock.instant());
        }
        finishWork();
        int account = accountOf(new String(decode(request, "protected"), UTF_8));
        Refusal refusal = refusal(path, payload, account);
        if (refusal != null) {
            exchange.getResponseHeaders().add("Retry-After",
                    DateTimeFormatter.RFC_1123_DATE_TIME.format(refusal.retryAfter().atOffset(ZoneOffset.UTC)));
            send(exchange, STATUS_CODES.getOrDefault(refusal.type(), 400), "application/problem+json",
                    problem(refusal.type()));
            return;
        }
        String response = path.equals("/order") && !orderResponse.isEmpty() ? orderResponse : respond(path, payload);
        if (!pollRetryAfter.isEmpty()) {
            exchange.getResponseHeaders().add("Retry-After", pollRetryAfter);
        }
        exchange.getResponseHeaders().add("Location",
                url() + (path.equals("/account") ? "/registration/" + account : "/order"));
        beforeResponse.accept(path);
        send(exchange, 200, path.equals("/chain") ? "application/pem-certificate-chain" : "application/json", response);
    }

    /** Returns the number of the account that has signed a request, and registers a new key; -1 for a GET. */
    private int accountOf(String header) {
        String publicKey = field(header, "x");
        if (publicKey.isEmpty()) {
            return header.isEmpty() ? -1 : Integer.parseInt(field(header, "kid").replaceFirst(".*/", ""));
        }
        if (!accounts.contains(publicKey)) {
            accounts.add(publicKey);
        }
        return accounts.indexOf(publicKey);
    }

    private @Nullable Refusal refusal(String path, String payload, int account) {
        if (account >= 0 && account < deactivatedAccounts) {
            return new Refusal("unauthorized", Instant.EPOCH);
        } else if (alreadyReplaced && payload.contains("replaces")) {
            return new Refusal("alreadyReplaced", Instant.EPOCH);
        } else if (path.equals("/challenge") && busyUntil.isPresent()) {
            return new Refusal("conflict", Instant.EPOCH);
        }
        return refusals.get(path);
    }

    private void finishWork() {
        if (busyUntil.isEmpty() || busyUntil.get().isAfter(clock.instant())) {
            return;
        }
        busyUntil = Optional.empty();
        if (status.equals("processing")) {
            status = "valid";
        } else {
            error = servesToken.test(TOKEN) ? validationError : "unauthorized";
            status = error.isEmpty() ? "ready" : "invalid";
        }
    }

    private String respond(String path, String payload) throws IOException {
        switch (path) {
            case "/new-order" -> {
                busyUntil = busyUntil.filter(_ -> status.equals("pending"));
                status = "pending";
            }
            case "/challenge" -> busyUntil = Optional.of(clock.instant().plus(validationTime));
            case "/finalize" -> issue(new PKCS10CertificationRequest(decode(payload, "csr")));
            case "/registration" -> {
                if (!payload.isEmpty()) {
                    accountUpdates.add(payload);
                }
            }
            default -> {
            }
        }
        String challenge = "{'type': 'http-01', 'url': 'URL/challenge', 'token': '" + TOKEN + "', 'status': "
                + switch (status) {
                    case "pending" -> "'pending'}";
                    case "invalid" -> "'invalid', 'error': " + problem(error) + "}";
                    default -> "'valid'}";
                };
        return switch (path) {
            case "/directory" -> "{'newNonce': 'URL/nonce', 'newAccount': 'URL/account', 'newOrder': 'URL/new-order'"
                    + (window.isPresent() ? ", 'renewalInfo': 'URL/renewal'}" : "}");
            case "/account", "/registration" -> "{'status': 'valid'}";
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
                    Date.from(now), Date.from(now.plus(lifetime)), issuer, request.getSubjectPublicKeyInfo())
                    .addExtension(Extension.subjectAlternativeName, false,
                            new GeneralNames(new GeneralName(GeneralName.dNSName, DomainFixture.NAME)))
                    .addExtension(Extension.authorityKeyIdentifier, false, new AuthorityKeyIdentifier(new byte[20]))
                    .build(new JcaContentSignerBuilder("SHA256withECDSA").build(key)).getEncoded());
        } catch (OperatorCreationException e) {
            throw new IOException(e);
        }
        status = "processing";
        busyUntil = Optional.of(now.plus(issuanceTime));
    }

    private static String problem(String type) {
        if (type.equals(NO_TYPE)) {
            return "{}";
        }
        return "{'type': 'urn:ietf:params:acme:error:" + type + "', 'detail': 'refused as\\n" + type + "'}";
    }

    /** Returns the value of a string field in JSON; empty if there is none. */
    private static String field(String json, String name) {
        Matcher value = Pattern.compile('"' + name + "\":\"([^\"]*)").matcher(json);
        return value.find() ? value.group(1) : "";
    }

    private static byte[] decode(String json, String name) {
        return Base64.getUrlDecoder().decode(field(json, name));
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
