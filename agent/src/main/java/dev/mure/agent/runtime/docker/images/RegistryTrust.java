package dev.mure.agent.runtime.docker.images;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;

/**
 * Trusts the CAs that the engine trusts for a registry, in addition to the JVM's.
 *
 * @param directory the engine's {@code certs.d}, with a directory of {@code *.crt} files per registry
 * @param bundles the CA bundle files of common operating systems
 */
record RegistryTrust(Path directory, List<Path> bundles) {

    static final RegistryTrust SYSTEM = new RegistryTrust(Path.of("/etc/docker/certs.d"),
            List.of(Path.of("/etc/ssl/certs/ca-certificates.crt"), Path.of("/etc/pki/tls/certs/ca-bundle.crt")));

    SSLSocketFactory socketFactory(String registry) throws IOException {
        List<Path> files = new ArrayList<>(bundles);
        if (Files.isDirectory(directory.resolve(registry))) {
            try (DirectoryStream<Path> certificates = Files.newDirectoryStream(directory.resolve(registry), "*.crt")) {
                certificates.forEach(files::add);
            }
        }
        files.removeIf(file -> !Files.isReadable(file));
        try {
            return files.isEmpty() ? HttpsURLConnection.getDefaultSSLSocketFactory() : socketFactoryTrusting(files);
        } catch (GeneralSecurityException e) {
            throw new IOException("can't load the certificates for " + registry + ": " + e.getMessage(), e);
        }
    }

    private static SSLSocketFactory socketFactoryTrusting(List<Path> files)
            throws IOException, GeneralSecurityException {
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init((KeyStore) null);
        List<Certificate> caCertificates = new ArrayList<>();
        for (TrustManager manager : factory.getTrustManagers()) {
            if (manager instanceof X509TrustManager defaultManager) {
                caCertificates.addAll(List.of(defaultManager.getAcceptedIssuers()));
            }
        }
        for (Path file : files) {
            try (InputStream in = Files.newInputStream(file)) {
                caCertificates.addAll(CertificateFactory.getInstance("X.509").generateCertificates(in));
            }
        }
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        for (int i = 0; i < caCertificates.size(); i++) {
            store.setCertificateEntry(Integer.toString(i), caCertificates.get(i));
        }
        factory.init(store);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, factory.getTrustManagers(), null);
        return context.getSocketFactory();
    }
}
