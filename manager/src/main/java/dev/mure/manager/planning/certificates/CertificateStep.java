package dev.mure.manager.planning.certificates;

import java.time.Instant;

/**
 * The next step for the certificate of a name.
 *
 * @param name a domain name; the URL of the directory for {@link Action#UPDATE_ACCOUNT}
 * @param at the wall time from which the step is due
 */
public record CertificateStep(String name, Action action, Instant at) {

    public enum Action {
        /** Stores the result of {@link CertificateSchedule#reconciled}. */
        RECONCILE,
        /** Deletes the record of a name that is no longer used. */
        DELETE,
        /** Records the dates of the certificate in a secret. */
        READ_SECRET,
        ISSUE_INTERNAL,
        /** Probes the name, and places an order unless a failed probe delays it. */
        ORDER,
        /** Does what the status of the order in progress calls for. */
        CONTINUE_ORDER,
        /** Queries the authority for the certificate's renewal window. */
        CHECK_RENEWAL,
        /** Sends a changed contact address or external account key to the authority. */
        UPDATE_ACCOUNT;

        /** True if the step waits for other hosts. */
        public boolean isRemote() {
            return this == ORDER || this == CONTINUE_ORDER || this == CHECK_RENEWAL || this == UPDATE_ACCOUNT;
        }
    }

    public boolean isDue(Instant now) {
        return !at.isAfter(now);
    }
}
