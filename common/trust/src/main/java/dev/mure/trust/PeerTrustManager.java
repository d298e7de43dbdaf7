package dev.mure.trust;

import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * A trust manager that authenticates a peer by its certificate alone, without host name verification: nodes are
 * identified by id, and their addresses change.
 */
abstract class PeerTrustManager extends X509ExtendedTrustManager {

    /** Authorizes a peer after its certificate chain has been verified. */
    interface PeerPolicy {

        /** Returns the reason to reject the peer; empty if the peer is allowed. */
        Optional<String> rejectionReason(PeerIdentity peer);
    }

    /** Returns the trusted roots, one of which must anchor the peer's chain. */
    abstract List<RootCertificate> rootsFor(X509Certificate[] chain) throws CertificateException;

    abstract PeerPolicy policy();

    /** True if the cluster has recorded the peer's key, in which case the certificate's validity period is ignored. */
    abstract boolean isKnown(X509Certificate peer);

    private void check(X509Certificate[] chain) throws CertificateException {
        if (chain == null || chain.length == 0) {
            throw new CertificateException("the peer has no certificate");
        }
        Instant now = Instant.now();
        Instant time = Certificates.isValidAt(chain[0], now) || !isKnown(chain[0])
                ? now
                : chain[0].getNotAfter().toInstant();
        TrustChain.verify(rootsFor(chain), time, chain);
        Optional<String> rejectionReason = policy().rejectionReason(PeerIdentity.of(chain[0]));
        if (rejectionReason.isPresent()) {
            throw new CertificateException(rejectionReason.get());
        }
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        check(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        check(chain);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        check(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        check(chain);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        check(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        check(chain);
    }

    /** Names no issuers, because a client has only one certificate to send. */
    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return new X509Certificate[0];
    }
}
