package dev.mure.manager.certificates.acme;

import dev.mure.manager.planning.certificates.CertificateSource;
import dev.mure.trust.ServerCredentials;
import dev.mure.v1.AcmeAccount;
import dev.mure.v1.AcmeOrder;
import dev.mure.v1.DomainSettings;
import java.io.IOException;
import java.net.URI;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.UnresolvedAddressException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.shredzone.acme4j.AccountBuilder;
import org.shredzone.acme4j.Authorization;
import org.shredzone.acme4j.Login;
import org.shredzone.acme4j.Order;
import org.shredzone.acme4j.Problem;
import org.shredzone.acme4j.RenewalInfo;
import org.shredzone.acme4j.Session;
import org.shredzone.acme4j.Status;
import org.shredzone.acme4j.challenge.Http01Challenge;
import org.shredzone.acme4j.connector.Resource;
import org.shredzone.acme4j.exception.AcmeException;
import org.shredzone.acme4j.exception.AcmeLazyLoadingException;
import org.shredzone.acme4j.exception.AcmeProtocolException;
import org.shredzone.acme4j.exception.AcmeServerException;

/**
 * A session with an ACME authority (RFC 8555), for one step of one name. Retains nothing that another session would
 * need. Not thread-safe.
 */
public final class AcmeClient implements AutoCloseable {

    private static final String ERROR_NAMESPACE = "urn:ietf:params:acme:error:";

    /** The status of an order that has not failed, by the party that has to act. */
    public enum OrderStatus {
        AWAITS_VALIDATION,
        AWAITS_FINALIZATION,
        /** The authority is validating the name or issuing the certificate. */
        IN_PROGRESS,
        ISSUED
    }

    /** The period in which the authority suggests renewing a certificate. */
    public record RenewalWindow(Instant start, Instant end) {}

    @FunctionalInterface
    private interface Request<R> {
        R send() throws AcmeException, AcmeFailure, IOException;
    }

    private final String directory;
    private final AcmeAccount account;
    private final AcmeTransport transport;
    private final Session session;
    private boolean offersRenewalInfo;

    private AcmeClient(DomainSettings settings, AcmeAccount account) {
        this.directory = CertificateSource.directory(settings);
        this.account = account;
        this.transport = new AcmeTransport(settings.getAcmeRoots());
        this.session = new Session(URI.create(directory), transport);
    }

    /** Returns the account with its URL. Idempotent: the authority has one account per key. */
    public static AcmeAccount register(DomainSettings settings, AcmeAccount account) throws AcmeFailure {
        AccountBuilder builder =
                new AccountBuilder().agreeToTermsOfService().useKeyPair(AcmeKeys.decode(account.getKey()));
        try (AcmeClient client = new AcmeClient(settings, account)) {
            return client.send(() -> {
                if (!settings.getAcmeEmail().isEmpty()) {
                    builder.addEmail(settings.getAcmeEmail());
                }
                return account.toBuilder().setUrl(builder.createLogin(client.session).getAccountLocation().toString())
                        .build();
            });
        }
    }

    /** Opens a session and reads the directory, so that an unreachable authority is noticed before an order counts. */
    public static AcmeClient logIn(DomainSettings settings, AcmeAccount account) throws AcmeFailure {
        AcmeClient client = new AcmeClient(settings, account);
        try {
            client.offersRenewalInfo =
                    client.send(() -> client.session.resourceUrlOptional(Resource.RENEWAL_INFO).isPresent());
            return client;
        } catch (AcmeFailure e) {
            client.close();
            throw e;
        }
    }

    /** True if the authority suggests renewal windows (RFC 9773). */
    public boolean offersRenewalInfo() {
        return offersRenewalInfo;
    }

    /**
     * Places an order with a new key.
     *
     * @param replaced the name's certificate from this authority; naming it exempts the order from rate limits
     */
    public AcmeOrder placeOrder(String name, Optional<X509Certificate> replaced) throws AcmeFailure {
        Order order = createOrder(name, replaced);
        return send(() -> {
            AcmeOrder.Builder placed = AcmeOrder.newBuilder().setDirectory(directory)
                    .setUrl(order.getLocation().toString()).setKey(AcmeKeys.generate());
            if (order.getStatus() == Status.PENDING) {
                Http01Challenge challenge = challenge(order);
                placed.getChallengeBuilder().setToken(challenge.getToken()).setResponse(challenge.getAuthorization());
            }
            return placed.build();
        });
    }

    private Order createOrder(String name, Optional<X509Certificate> replaced) throws AcmeFailure {
        if (offersRenewalInfo && replaced.isPresent()) {
            try {
                return send(() -> login().newOrder().domain(name).replaces(replaced.get()).create());
            } catch (AcmeFailure e) {
                // Usually "alreadyReplaced", but a certificate of a lost account cannot be replaced either.
                if (!e.isFinal()) {
                    throw e;
                }
            }
        }
        return send(() -> login().newOrder().domain(name).create());
    }

    /**
     * Queries the status of an order.
     *
     * @throws AcmeFailure also if the order has failed
     */
    public OrderStatus status(AcmeOrder stored) throws AcmeFailure {
        return send(() -> {
            Order order = bind(stored);
            return switch (order.getStatus()) {
                case PENDING -> challenge(order).getStatus() == Status.PENDING
                        ? OrderStatus.AWAITS_VALIDATION
                        : OrderStatus.IN_PROGRESS;
                case READY -> OrderStatus.AWAITS_FINALIZATION;
                case PROCESSING -> OrderStatus.IN_PROGRESS;
                case VALID -> OrderStatus.ISSUED;
                default -> throw failureOf(order);
            };
        });
    }

    /** Prefers the error of the challenge, because that of the order only says that an authorization failed. */
    private AcmeFailure failureOf(Order order) {
        Optional<Problem> problem;
        try {
            problem = order.getAuthorizations().stream().flatMap(each -> each.getChallenges().stream())
                    .flatMap(challenge -> challenge.getError().stream()).findFirst().or(order::getError);
        } catch (AcmeLazyLoadingException e) {
            // The authorizations of an expired order may be gone.
            problem = order.getError();
        }
        return problem.map(found -> failureOf(found, true)).orElseGet(() -> unusable("the order has expired"));
    }

    /** Has the authority request the challenge. */
    public void validate(AcmeOrder stored) throws AcmeFailure {
        send(() -> {
            challenge(bind(stored)).trigger();
            return true;
        });
    }

    /** Has the authority issue the certificate for the order's key. */
    public void finalizeOrder(AcmeOrder stored) throws AcmeFailure {
        send(() -> {
            bind(stored).execute(AcmeKeys.decode(stored.getKey()));
            return true;
        });
    }

    public ServerCredentials download(AcmeOrder stored, String name) throws AcmeFailure {
        List<X509Certificate> chain = send(() -> bind(stored).getCertificate().getCertificateChain());
        ServerCredentials credentials;
        try {
            credentials = ServerCredentials.of(chain, AcmeKeys.decode(stored.getKey()).getPrivate());
        } catch (IllegalArgumentException e) {
            throw unusable("the authority has issued a certificate for another key");
        }
        if (!credentials.covers(name)) {
            throw unusable("the authority has issued a certificate for another name");
        }
        return credentials;
    }

    public RenewalWindow renewalWindow(X509Certificate certificate) throws AcmeFailure {
        return send(() -> {
            RenewalInfo info = login().bindRenewalInfo(certificate);
            return new RenewalWindow(info.getSuggestedWindowStart(), info.getSuggestedWindowEnd());
        });
    }

    /** Returns the time of the last response's Retry-After header; the epoch if it has none. */
    public Instant retryAfter() {
        return transport.retryAfter();
    }

    private Login login() throws IOException {
        return session.login(URI.create(account.getUrl()).toURL(), AcmeKeys.decode(account.getKey()));
    }

    private Order bind(AcmeOrder stored) throws IOException {
        return login().bindOrder(URI.create(stored.getUrl()).toURL());
    }

    private Http01Challenge challenge(Order order) throws AcmeFailure {
        for (Authorization authorization : order.getAuthorizations()) {
            Optional<Http01Challenge> challenge = authorization.findChallenge(Http01Challenge.class);
            if (challenge.isPresent()) {
                return challenge.get();
            }
        }
        throw unusable("the authority offers no HTTP-01 challenge");
    }

    /** Converts the library's exceptions. Malformed responses surface as unchecked ones. */
    private <R> R send(Request<R> request) throws AcmeFailure {
        try {
            return request.send();
        } catch (AcmeException | IOException | AcmeLazyLoadingException | AcmeProtocolException
                | IllegalArgumentException | IllegalStateException e) {
            Throwable failure = e instanceof AcmeLazyLoadingException && e.getCause() != null ? e.getCause() : e;
            throw failure instanceof AcmeServerException refusal
                    ? failureOf(refusal.getProblem(), false)
                    : new AcmeFailure(AcmeFailure.NO_RESPONSE, "the request to " + directory + " failed: "
                            + describe(failure), false, retryAfter());
        }
    }

    private static String describe(Throwable failure) {
        Throwable root = failure;
        while (root.getCause() != null) {
            root = root.getCause();
        }
        return switch (root) {
            case CertPathBuilderException _ -> "its certificate is not trusted: set its root with"
                    + " 'mure swarm update --acme-roots FILE'";
            case UnresolvedAddressException _ -> "its name does not resolve";
            case ClosedChannelException _ -> "the connection was refused or closed";
            default -> Objects.requireNonNullElse(root.getMessage(), root.getClass().getSimpleName());
        };
    }

    private AcmeFailure failureOf(Problem problem, boolean orderInvalid) {
        return new AcmeFailure(problem.getType().toString().replace(ERROR_NAMESPACE, ""),
                "the authority reports: " + problem, orderInvalid, retryAfter());
    }

    private AcmeFailure unusable(String reason) {
        return new AcmeFailure(AcmeFailure.UNUSABLE, reason, false, retryAfter());
    }

    @Override
    public void close() {
        transport.close();
    }
}
