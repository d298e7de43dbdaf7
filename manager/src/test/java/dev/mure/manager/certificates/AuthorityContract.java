package dev.mure.manager.certificates;

import static dev.mure.manager.certificates.DomainFixture.NAME;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.fail;
import static org.junit.jupiter.api.Assumptions.abort;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.mure.lab.FreePorts;
import dev.mure.manager.certificates.acme.RemoteAccount;
import dev.mure.manager.operations.domain.RenewDomain;
import dev.mure.manager.operations.domain.SetDomainSettings;
import dev.mure.manager.planning.certificates.CertificateSource;
import dev.mure.trust.CertificateAuthority;
import dev.mure.trust.Certificates;
import dev.mure.v1.DomainProblem;
import dev.mure.v1.DomainSettingsUpdate;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The tests that the schedule and the ACME client have to pass with every real authority. All is on loopback. */
abstract class AuthorityContract {

    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    final DomainFixture cluster = new DomainFixture();
    /** Stands for port 80 of the nodes. */
    final HttpServer nodes = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    final AtomicInteger challengeRequests = new AtomicInteger();
    /** Maps a token to the response of {@link #nodes}; empty for a 404. */
    volatile Function<String, Optional<String>> responses = cluster::challengeResponse;

    @TempDir
    Path directory;

    private final List<Process> processes = new ArrayList<>();

    AuthorityContract() throws IOException {}

    /**
     * Starts the authority, and returns the path of its directory.
     *
     * @param pem the certificate and key for its server
     */
    abstract String startAuthority(int port, Path pem) throws IOException;

    /** Makes the settings that the authority needs beyond its directory and root. */
    void configure() throws Exception {}

    @BeforeEach
    final void start() throws Exception {
        nodes.createContext("/", this::respond);
        nodes.start();
        SecureRandom random = new SecureRandom();
        CertificateAuthority serverCa = CertificateAuthority.createForDomains("server", random, Instant.now());
        int port = FreePorts.next();
        String path = startAuthority(port, Files.write(directory.resolve("server.pem"),
                serverCa.issueForDomain("localhost", random, Instant.now()).toPem()));
        awaitListening(port);
        cluster.useAuthority("https://localhost:" + port + path);
        cluster.decide(new SetDomainSettings(DomainSettingsUpdate.newBuilder().setAcmeEmail("ann@example.test")
                .setAcmeRoots(Certificates.toPem(Certificates.encoded(serverCa.root().certificate()))).build()));
        configure();
        cluster.put("shop", NAME + ":8080");
    }

    @AfterEach
    final void stop() {
        for (Process process : processes) {
            process.destroyForcibly().onExit().join();
        }
        nodes.stop(0);
    }

    private void respond(HttpExchange exchange) throws IOException {
        try (exchange) {
            challengeRequests.incrementAndGet();
            Optional<String> response = responses.apply(exchange.getRequestURI().getPath().replaceFirst(".*/", ""));
            exchange.sendResponseHeaders(response.isPresent() ? 200 : 404, 0);
            exchange.getResponseBody().write(response.orElse("").getBytes(UTF_8));
        }
    }

    /** Starts a program with only these variables. Skips the test if it is missing, unless tools are required. */
    final void launch(Path program, Map<String, String> environment, String... arguments) throws IOException {
        if (!Files.isExecutable(program)) {
            String message = program + " is not installed: .ci/run installs it";
            Object _ = "required".equals(System.getProperty("mure.tools")) ? fail(message) : abort(message);
        }
        List<String> command = new ArrayList<>(List.of(program.toString()));
        command.addAll(List.of(arguments));
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true)
                .redirectOutput(directory.resolve(program.getFileName() + ".log").toFile());
        builder.environment().clear();
        builder.environment().putAll(environment);
        processes.add(builder.start());
    }

    static void awaitListening(int port) {
        await().atMost(TIMEOUT).ignoreException(ConnectException.class).untilAsserted(() -> {
            try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
                assertThat(socket.isConnected()).isTrue();
            }
        });
    }

    /** Advances the simulated time in small steps, because the authority works in real time. */
    final void runUntil(BooleanSupplier condition) {
        await().atMost(TIMEOUT).pollInSameThread().untilAsserted(() -> {
            cluster.runFor(Duration.ofSeconds(1));
            assertThat(condition.getAsBoolean()).as("%s", cluster.record()).isTrue();
        });
    }

    final void runUntilIssued() {
        runUntil(() -> cluster.view().hasCertificate() && !cluster.record().hasOrder() && !cluster.view().hasProblem());
    }

    final void renew() throws Exception {
        cluster.decide(new RenewDomain(NAME));
    }

    final RemoteAccount remoteAccount() {
        return new RemoteAccount(cluster.endpoint(CertificateSource.settings(cluster.state())), cluster.account());
    }

    @Test
    void reportsAWrongResponseAndOrdersAgainOnRequest() throws Exception {
        responses = _ -> Optional.of("<html>Router login</html>");
        runUntil(() -> cluster.view().hasProblem());
        assertThat(cluster.view().getProblem().getKind()).isEqualTo(DomainProblem.Kind.POINTS_ELSEWHERE);
        assertThat(cluster.record().hasOrder()).isFalse();

        responses = cluster::challengeResponse;
        renew();
        runUntilIssued();
    }

    @Test
    void sendsAChangedContactAddress() throws Exception {
        runUntilIssued();
        assertThat(remoteAccount().contacts()).containsExactly("mailto:ann@example.test");

        cluster.updateSettings("acme_email: 'bob@example.test'");
        cluster.runFor(Duration.ZERO);
        assertThat(remoteAccount().contacts()).containsExactly("mailto:bob@example.test");
    }

    @Test
    void replacesADeactivatedAccount() throws Exception {
        runUntilIssued();
        String first = cluster.account().getUrl();
        remoteAccount().deactivate();
        renew();
        cluster.runFor(Duration.ZERO);
        assertThat(cluster.view().getProblem().getMessage()).startsWith("the authority has deactivated the account");

        cluster.advance(Duration.ofMinutes(5));
        runUntilIssued();
        assertThat(cluster.account().getUrl()).isNotEqualTo(first);
    }
}
