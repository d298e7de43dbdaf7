package dev.mure.manager.api.common;

import dev.mure.trust.RootCertificate;
import io.grpc.netty.GrpcSslContexts;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;

/** An operator's key pair and certificate, in the forms that TLS clients need. */
public record TestOperator(KeyPair keys, X509Certificate certificate, RootCertificate root) {

    public static KeyPair newKeys() {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(new ECGenParameterSpec("secp256r1"));
            return generator.generateKeyPair();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns a JDK TLS context that trusts the cluster's CA. */
    public SSLContext jdkSslContext() {
        try {
            return jdkSslContext(trustManagerFactory().getTrustManagers());
        } catch (GeneralSecurityException | IOException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns a JDK TLS context with the given trust managers. */
    public SSLContext jdkSslContext(TrustManager... trustManagers) {
        try {
            SSLContext context = SSLContext.getInstance("TLSv1.3");
            KeyManagerFactory keyManagers = KeyManagerFactory.getInstance("PKIX");
            KeyStore store = KeyStore.getInstance("PKCS12");
            store.load(null, null);
            store.setKeyEntry("operator", keys.getPrivate(), new char[0], new Certificate[]{certificate});
            keyManagers.init(store, new char[0]);
            context.init(keyManagers.getKeyManagers(), trustManagers, null);
            return context;
        } catch (GeneralSecurityException | IOException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns a TLS context for gRPC. */
    public SslContext grpcSslContext() {
        try {
            return GrpcSslContexts.forClient()
                    .keyManager(keys.getPrivate(), certificate)
                    .trustManager(trustManagerFactory())
                    .build();
        } catch (GeneralSecurityException | IOException e) {
            throw new IllegalStateException(e);
        }
    }

    private TrustManagerFactory trustManagerFactory() throws GeneralSecurityException, IOException {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        store.setCertificateEntry("root", root.certificate());
        TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
        factory.init(store);
        return factory;
    }
}
