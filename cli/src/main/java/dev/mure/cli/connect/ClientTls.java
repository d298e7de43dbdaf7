package dev.mure.cli.connect;

import dev.mure.cli.context.ClientCredentials;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.node.Pem;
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
import javax.crypto.spec.PBEParameterSpec;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/**
 * The client's TLS configuration. Managers are authenticated by the cluster's CA, which issues server certificates only
 * to managers; as between nodes, host names are not verified. Loaded lazily, because most commands use a Unix socket.
 */
public final class ClientTls {
    static final String PROTOCOL = "TLSv1.3";

    private static final char[] NO_PASSWORD = {};
    private static final int SALT_BYTES = 8;

    private final ClientCredentials credentials;
    /** The source of the credentials, for messages: a context or a file. */
    private final String origin;
    private @Nullable SSLSocketFactory socketFactory;

    ClientTls(ClientCredentials credentials, String origin) {
        this.credentials = credentials;
        this.origin = origin;
    }

    String origin() {
        return origin;
    }

    /** True if the certificate has the deploy role. One that cannot be parsed is reported on connecting. */
    public boolean isDeployCertificate() {
        try {
            String subject = certificates(credentials.certificate()).getFirst().getSubjectX500Principal().getName();
            return List.of(subject.split(",", -1)).contains("OU=mure-deploy");
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            return false;
        }
    }

    synchronized SSLSocketFactory socketFactory() {
        if (socketFactory == null) {
            socketFactory = load();
        }
        return socketFactory;
    }

    private SSLSocketFactory load() {
        try {
            X509Certificate certificate = certificates(credentials.certificate()).getFirst();
            if (Instant.now().isAfter(certificate.getNotAfter().toInstant())) {
                throw new CommandException(ExitCode.FAILURE, "the client certificate of " + origin + " expired on "
                        + certificate.getNotAfter().toInstant()
                        + ": create a new one with 'mure swarm client-certificate' on a manager");
            }
            KeyStore keyStore = emptyKeyStore();
            // The store exists only in memory, and the default of 10,000 iterations would delay every command.
            keyStore.setEntry("client",
                    new KeyStore.PrivateKeyEntry(key(credentials.key()), new Certificate[]{certificate}),
                    new KeyStore.PasswordProtection(NO_PASSWORD, "PBEWithHmacSHA256AndAES_256",
                            new PBEParameterSpec(new byte[SALT_BYTES], 1)));
            KeyManagerFactory keys = KeyManagerFactory.getInstance("PKIX");
            keys.init(keyStore, NO_PASSWORD);
            KeyStore trusted = emptyKeyStore();
            for (X509Certificate ca : certificates(credentials.ca())) {
                trusted.setCertificateEntry(ca.getSerialNumber().toString(), ca);
            }
            TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
            trust.init(trusted);
            SSLContext context = SSLContext.getInstance(PROTOCOL);
            context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
            return context.getSocketFactory();
        } catch (GeneralSecurityException | IOException | IllegalArgumentException e) {
            throw new CommandException(ExitCode.FAILURE,
                    "the client certificate of " + origin + " cannot be used: " + e.getMessage());
        }
    }

    private static KeyStore emptyKeyStore() throws GeneralSecurityException, IOException {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        return store;
    }

    private static PrivateKey key(String pem) throws GeneralSecurityException {
        return KeyFactory.getInstance("EC")
                .generatePrivate(new PKCS8EncodedKeySpec(Pem.decodeAll(Pem.PRIVATE_KEY, pem).getFirst()));
    }

    private static List<X509Certificate> certificates(String pem) throws GeneralSecurityException {
        CertificateFactory factory = CertificateFactory.getInstance("X.509");
        List<X509Certificate> certificates = new ArrayList<>();
        for (byte[] der : Pem.decodeAll(Pem.CERTIFICATE, pem)) {
            certificates.add((X509Certificate) factory.generateCertificate(new ByteArrayInputStream(der)));
        }
        return certificates;
    }
}
