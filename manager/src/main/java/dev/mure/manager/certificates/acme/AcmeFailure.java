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
    /** The type of a refusal whose cause is that the account is deactivated or revoked. */
    static final String ACCOUNT_DEACTIVATED = "accountDeactivated";

    private static final Set<String> TRANSIENT_TYPES =
            Set.of(NO_RESPONSE, "serverInternal", "badNonce", "rateLimited", "orderNotReady");

    /** The thing that has failed. */
    enum Subject {
        REQUEST,
        /** One attempt to validate the name. The order remains usable. */
        VALIDATION_ATTEMPT,
        VALIDATION,
        ORDER
    }

    private final String type;
    private final Subject subject;
    private final String account;
    private final Instant retryAfter;

    /**
     * @param type an error type of RFC 8555 without its namespace, or one of the constants
     * @param account the URL of the session's account; empty if it has none
     */
    AcmeFailure(String type, String reason, Subject subject, String account, Instant retryAfter) {
        super(reason);
        this.type = type;
        this.subject = subject;
        this.account = account;
        this.retryAfter = retryAfter;
    }

    static AcmeFailure notSent(String reason) {
        return new AcmeFailure(NO_RESPONSE, reason, Subject.REQUEST, "", Instant.EPOCH);
    }

    public String reason() {
        return String.valueOf(getMessage());
    }

    /** True if retrying the request for the same order is pointless. */
    public boolean isFinal() {
        return switch (subject) {
            case REQUEST -> !TRANSIENT_TYPES.contains(type);
            case VALIDATION_ATTEMPT -> false;
            case VALIDATION, ORDER -> true;
        };
    }

    /** True if the authority is already doing what was requested. */
    boolean isConflict() {
        return subject == Subject.REQUEST && type.equals("conflict");
    }

    /** Returns the URL of the account that has sent the request; empty for a registration. */
    public String account() {
        return account;
    }

    /** True if the authority has lost the account, as test authorities do when they restart. */
    public boolean isAccountUnknown() {
        return type.equals("accountDoesNotExist");
    }

    /** True if the authority will never accept the account's key again. */
    public boolean isAccountDeactivated() {
        return type.equals(ACCOUNT_DEACTIVATED);
    }

    /** Returns the time of an error response's Retry-After header; the epoch if there is none. */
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
            // step-ca reports a wrong response to its challenge as "rejectedIdentifier".
            case "unauthorized", "incorrectResponse", "rejectedIdentifier" ->
                    subject == Subject.VALIDATION || subject == Subject.VALIDATION_ATTEMPT
                            ? DomainProblem.Kind.POINTS_ELSEWHERE
                            : DomainProblem.Kind.FAILED;
            default -> DomainProblem.Kind.FAILED;
        };
    }
}
