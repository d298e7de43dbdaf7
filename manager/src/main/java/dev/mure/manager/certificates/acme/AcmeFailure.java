package dev.mure.manager.certificates.acme;

import dev.mure.v1.DomainProblem;
import java.time.Instant;
import java.util.Set;

/** Thrown when a request to an ACME authority fails. */
public final class AcmeFailure extends Exception {

    private static final long serialVersionUID = 1L;

    /** The type of a failure for which the authority has sent no problem document. */
    static final String NO_RESPONSE = "";
    /** The type of a response that is unusable, and will be the same at every retry. */
    static final String UNUSABLE = "unusable";

    private static final Set<String> TRANSIENT_TYPES =
            Set.of(NO_RESPONSE, "serverInternal", "badNonce", "rateLimited", "orderNotReady");

    private final String type;
    private final boolean orderInvalid;
    private final Instant retryAfter;

    /**
     * @param type an error type of RFC 8555 without its namespace, or one of the constants
     * @param orderInvalid true if the failure is the reason for the status "invalid" of an order
     */
    AcmeFailure(String type, String reason, boolean orderInvalid, Instant retryAfter) {
        super(reason);
        this.type = type;
        this.orderInvalid = orderInvalid;
        this.retryAfter = retryAfter;
    }

    public String reason() {
        return String.valueOf(getMessage());
    }

    /** True if retrying the request for the same order is pointless. */
    public boolean isFinal() {
        return orderInvalid || !TRANSIENT_TYPES.contains(type);
    }

    /** True if the authority has lost the account, as test authorities do when they restart. */
    public boolean isAccountUnknown() {
        return type.equals("accountDoesNotExist");
    }

    /** Returns the time of the response's Retry-After header; the epoch if it has none. */
    public Instant retryAfter() {
        return retryAfter;
    }

    public DomainProblem.Kind kind() {
        return switch (type) {
            case "rateLimited" -> DomainProblem.Kind.RATE_LIMITED;
            case "dns" -> DomainProblem.Kind.UNRESOLVED;
            // Some authorities report a missing DNS record with this type too.
            case "connection" -> reason().matches("(?is).*(could not resolve|no such host|NXDOMAIN).*")
                    ? DomainProblem.Kind.UNRESOLVED
                    : DomainProblem.Kind.PORT_CLOSED;
            case "unauthorized", "incorrectResponse" ->
                    orderInvalid ? DomainProblem.Kind.POINTS_ELSEWHERE : DomainProblem.Kind.FAILED;
            default -> DomainProblem.Kind.FAILED;
        };
    }
}
