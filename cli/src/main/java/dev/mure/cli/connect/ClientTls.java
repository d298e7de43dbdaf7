package dev.mure.cli.connect;

import dev.mure.cli.context.ClientCredentials;
import dev.mure.cli.context.Pem;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/**
 * How a client shows itself to managers, and knows them: by the cluster's authority, which gives certificates for servers to managers
 * only. Names and addresses don't count, as between nodes. Made at first use: most commands go over a socket.
 */
public final class ClientTls {
    static final String PROTOCOL = "TLSv1.3";

    private static final char[] NO_PASSWORD = {};

    private final ClientCredentials credentials;
    /** Where they come from, for messages: a context or a file. */
    private final String origin;
    private @Nullable SSLSocketFactory sockets;

    ClientTls(ClientCredentials credentials, String origin) {
        this.credentials = credentials;
        this.origin = origin;
    }

    String origin() {
        return origin;
    }

    synchronized SSLSocketFactory sockets() {
        if (sockets == null) {
            sockets = load();
        }
        return sockets;
    }

    private SSLSocketFactory load() {
        try {
            X509Certificate certificate = certificates(credentials.certificate()).getFirst();
            if (Instant.now().isAfter(certificate.getNotAfter().toInstant())) {
                throw new CommandException(ExitCode.FAILURE, "the client certificate of " + origin + " has expired on "
                        + certificate.getNotAfter().toInstant()
                        + ": have another made with 'mure swarm client-certificate' on a manager");
            }
            KeyStore own = empty();
            own.setKeyEntry("client", key(credentials.key()), NO_PASSWORD, new Certificate[]{certificate});
            KeyManagerFactory keys = KeyManagerFactory.getInstance("PKIX");
            keys.init(own, NO_PASSWORD);
            KeyStore trusted = empty();
            for (X509Certificate authority : certificates(credentials.ca())) {
                trusted.setCertificateEntry(authority.getSerialNumber().toString(), authority);
            }
            TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
            trust.init(trusted);
            SSLContext context = SSLContext.getInstance(PROTOCOL);
            context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
            return context.getSocketFactory();
        } catch (GeneralSecurityException | IOException | IllegalArgumentException e) {
            throw new CommandException(ExitCode.FAILURE,
                    "the client certificate of " + origin + " can't be used: " + e.getMessage());
        }
    }

    private static KeyStore empty() throws GeneralSecurityException, IOException {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        return store;
    }

    private static PrivateKey key(String pem) throws GeneralSecurityException {
        return KeyFactory.getInstance("EC")
                .generatePrivate(new PKCS8EncodedKeySpec(Pem.blocks(Pem.PRIVATE_KEY, pem).getFirst()));
    }

    private static List<X509Certificate> certificates(String pem) throws GeneralSecurityException {
        CertificateFactory factory = CertificateFactory.getInstance("X.509");
        List<X509Certificate> certificates = new ArrayList<>();
        for (byte[] der : Pem.blocks(Pem.CERTIFICATE, pem)) {
            certificates.add((X509Certificate) factory.generateCertificate(new ByteArrayInputStream(der)));
        }
        return certificates;
    }
}
