package dev.mure.trust;

import java.security.cert.CertificateException;

/** Thrown when a join token is for a different cluster than the contacted manager's. */
public final class WrongAuthorityException extends CertificateException {

    private static final long serialVersionUID = 1L;

    public WrongAuthorityException() {
        super("remote CA does not match fingerprint: the join token is for another cluster");
    }
}
