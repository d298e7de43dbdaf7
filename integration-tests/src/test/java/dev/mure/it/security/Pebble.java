package dev.mure.it.security;

import dev.mure.lab.ClusterHarness;
import dev.mure.lab.FreePorts;
import dev.mure.lab.Polling;
import dev.mure.lab.SystemCommand;
import dev.mure.testing.ThirdPartyTools;
import dev.mure.trust.CertificateAuthority;
import dev.mure.trust.Certificates;
import dev.mure.trust.ServerCredentials;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** Let's Encrypt's test authority, with a DNS server that resolves every name to one address. All on loopback. */
final class Pebble implements AutoCloseable {

    /** The name in the certificate of Pebble's own server. */
    static final String HOST = "acme.test";
    /** The external account key that Pebble requires, in Base64. Its id is {@code kid}. */
    static final String EXTERNAL_KEY = "dGhlIGV4dGVybmFsIGFjY291bnQga2V5IG9mIHRlc3Rz";

    private final Path directory;
    private final CertificateAuthority serverCa;
    private final ServerCredentials credentials;
    private final int port = FreePorts.next();
    private final int managementPort = FreePorts.next();
    private final List<Process> processes = new ArrayList<>();

    Pebble(Path directory) {
        SecureRandom random = new SecureRandom();
        this.directory = directory;
        this.serverCa = CertificateAuthority.createForDomains("pebble", random, Instant.now());
        this.credentials = serverCa.issueForDomain(HOST, random, Instant.now());
    }

    /** Starts both servers. Challenges are requested from port 80 of the address. */
    void start(String address) throws IOException {
        Path pem = Files.write(directory.resolve("server.pem"), credentials.toPem());
        Files.writeString(serverRoot(), Certificates.toPem(Certificates.encoded(serverCa.root().certificate())));
        Path config = Files.writeString(directory.resolve("pebble.json"), """
                {"pebble": {"listenAddress": "127.0.0.1:%d", "managementListenAddress": "127.0.0.1:%d",
                    "certificate": "%s", "privateKey": "%s", "httpPort": 80, "tlsPort": 443,
                    "externalAccountBindingRequired": true, "externalAccountMACKeys": {"kid": "%s"}}}
                """.formatted(port, managementPort, pem, pem, EXTERNAL_KEY));
        String dns = "127.0.0.1:" + FreePorts.next();
        int dnsManagementPort = FreePorts.next();
        launch("pebble-challtestsrv", "-dns01", dns, "-defaultIPv4", address, "-defaultIPv6", "", "-http01", "",
                "-https01", "", "-tlsalpn01", "", "-management", "127.0.0.1:" + dnsManagementPort);
        launch("pebble", "-config", config.toString(), "-dnsserver", dns, "-strict");
        Polling.until("Pebble listens", ClusterHarness.CONVERGENCE_TIMEOUT,
                () -> IntStream.of(port, managementPort, dnsManagementPort).allMatch(Pebble::accepts));
    }

    private static boolean accepts(int port) {
        try (Socket _ = new Socket(InetAddress.getLoopbackAddress(), port)) {
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    private void launch(String program, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of(ThirdPartyTools.packaged(program).toString()));
        command.addAll(List.of(arguments));
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true)
                .redirectOutput(directory.resolve(program + ".log").toFile());
        // By default Pebble sleeps, rejects nonces and skips validations, all at random.
        builder.environment()
                .putAll(Map.of("PEBBLE_VA_NOSLEEP", "1", "PEBBLE_WFE_NONCEREJECT", "0", "PEBBLE_AUTHZREUSE", "0"));
        processes.add(builder.start());
    }

    int port() {
        return port;
    }

    /** Returns a file with the root of Pebble's own server. */
    Path serverRoot() {
        return directory.resolve("server-root.pem");
    }

    /** Returns a file with the root of the certificates that Pebble issues. */
    Path issuingRoot() {
        Path file = directory.resolve("issuing-root.pem");
        SystemCommand.run(List.of("curl", "-fsS", "--noproxy", "*", "--cacert", serverRoot().toString(), "--resolve",
                HOST + ':' + managementPort + ":127.0.0.1", "-o", file.toString(),
                "https://" + HOST + ':' + managementPort + "/roots/0"));
        return file;
    }

    long issuedCount() throws IOException {
        return Files.readString(directory.resolve("pebble.log")).lines()
                .filter(line -> line.contains("Issued certificate serial")).count();
    }

    /** Returns a context that presents the certificate of Pebble's own server, and trusts it. */
    SSLContext tls() throws GeneralSecurityException, IOException {
        char[] password = new char[0];
        KeyStore store = KeyStore.getInstance("JKS");
        store.load(null, null);
        store.setKeyEntry("server", credentials.key(), password, credentials.chain().toArray(X509Certificate[]::new));
        KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(store, password);
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(store);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
        return context;
    }

    @Override
    public void close() {
        processes.forEach(Process::destroyForcibly);
    }
}
