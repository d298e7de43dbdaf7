package dev.mure.manager.certificates;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.certificates.CertificateObjects;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Orders from Caddy's {@code acme_server}, which embeds step-ca. */
@Tag("long")
@Tag("domains")
class StepCaTest extends AuthorityContract {

    StepCaTest() throws IOException {}

    /** Caddy has no admin endpoint, installs no root, and sends all its requests to {@link #nodes} as its proxy. */
    @Override
    String startAuthority(int port, Path pem) throws IOException {
        Path config = Files.writeString(directory.resolve("caddy.json"), """
                {"admin": {"disabled": true, "config": {"persist": false}},
                 "apps": {
                   "pki": {"certificate_authorities": {"local": {"install_trust": false}}},
                   "tls": {"disable_ocsp_stapling": true,
                           "certificates": {"load_files": [{"certificate": "%s", "key": "%s"}]}},
                   "http": {"servers": {"acme": {
                     "listen": ["127.0.0.1:%d"], "protocols": ["h1"], "automatic_https": {"disable": true},
                     "tls_connection_policies": [{"default_sni": "localhost"}],
                     "routes": [{"handle": [{"handler": "acme_server"}]}]}}}}}
                """.formatted(pem, pem, port));
        String proxy = "http://127.0.0.1:" + nodes.getAddress().getPort();
        launch(Path.of(System.getenv().getOrDefault("MURE_TEST_TOOLS", "/var/tmp/mure-peers"), "bin", "caddy"),
                Map.of("HOME", directory.toString(), "HTTP_PROXY", proxy, "HTTPS_PROXY", proxy), "run", "--config",
                config.toString());
        return "/acme/local/directory";
    }

    @Test
    void certifiesAPrivateNameWithOneValidation() throws Exception {
        String name = "nas.home.arpa";
        responses = _ -> Optional
                .of(CertificateObjects.record(cluster.state(), name).getOrder().getChallenge().getResponse());
        cluster.put("shop", name + ":8080");
        cluster.runFor(Duration.ofMinutes(1));

        assertThat(cluster.events()).containsExactly("issued");
        assertThat(challengeRequests).hasValue(1);
    }

    @Test
    void reportsAndRetriesAValidationThatLeavesTheOrderPending() throws Exception {
        responses = _ -> Optional.empty();
        cluster.runFor(Duration.ofSeconds(35));
        String order = cluster.record().getOrder().getUrl();
        assertThat(cluster.view().getProblem().getMessage())
                .isEqualTo("the authority reports: The server could not connect to validation target");
        assertThat(challengeRequests).as("after 0, 10 and 30 s").hasValue(3);

        responses = cluster::challengeResponse;
        cluster.runFor(Duration.ofSeconds(35));
        assertThat(cluster.record().getOrder().getUrl()).isEqualTo(order).isNotEmpty();
        runUntilIssued();
    }

    @Test
    void renewReplacesAPendingOrderWhoseValidationHasFailed() throws Exception {
        responses = _ -> Optional.empty();
        cluster.runFor(Duration.ZERO);
        String order = cluster.record().getOrder().getUrl();

        responses = cluster::challengeResponse;
        renew();
        cluster.runFor(Duration.ZERO);
        assertThat(cluster.record().getOrder().getUrl()).isNotEqualTo(order).isNotEmpty();
        runUntilIssued();
    }
}
