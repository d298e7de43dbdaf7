package dev.mure.manager.certificates;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.lab.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Orders from Pebble, the test authority of Let's Encrypt, which here requires an external account. */
@Tag("long")
@Tag("domains")
class PebbleTest extends AuthorityContract {

    private static final String KEY = "0123456789abcdef".repeat(4);

    PebbleTest() throws IOException {}

    @Override
    String startAuthority(int port, Path pem) throws IOException {
        Path config = Files.writeString(directory.resolve("pebble.json"), """
                {"pebble": {"listenAddress": "127.0.0.1:%d", "certificate": "%s", "privateKey": "%s", "httpPort": %d,
                    "externalAccountBindingRequired": true, "externalAccountMACKeys": {"kid": "%s"}}}
                """.formatted(port, pem, pem, nodes.getAddress().getPort(),
                Base64.getUrlEncoder().withoutPadding().encodeToString(KEY.getBytes(UTF_8))));
        String dns = "127.0.0.1:" + FreePorts.next();
        int dnsManagementPort = FreePorts.next();
        launch(Path.of("/usr/bin/pebble-challtestsrv"), Map.of(), "-dns01", dns, "-defaultIPv4", "127.0.0.1",
                "-defaultIPv6", "", "-http01", "", "-https01", "", "-tlsalpn01", "", "-management",
                "127.0.0.1:" + dnsManagementPort);
        // By default Pebble sleeps, rejects nonces and skips validations, all at random.
        launch(Path.of("/usr/bin/pebble"),
                Map.of("PEBBLE_VA_NOSLEEP", "1", "PEBBLE_WFE_NONCEREJECT", "0", "PEBBLE_AUTHZREUSE", "0"), "-config",
                config.toString(), "-dnsserver", dns, "-strict");
        awaitListening(dnsManagementPort);
        return "/dir";
    }

    @Override
    void configure() throws Exception {
        useKey(KEY);
    }

    private void useKey(String key) throws Exception {
        cluster.updateSettings("acme_eab { id: 'kid' key: '" + key + "' }");
    }

    @Test
    void requestsASlowValidationOnce() throws Exception {
        CompletableFuture<Boolean> mayRespond = new CompletableFuture<>();
        responses = token -> mayRespond.thenApply(_ -> cluster.challengeResponse(token)).join();
        try {
            cluster.runFor(Duration.ofSeconds(3));
        } finally {
            mayRespond.complete(true);
        }
        runUntilIssued();

        assertThat(Files.readString(directory.resolve("pebble.log"))).containsOnlyOnce("POST /chalZ/");
    }

    @Test
    void asksForTheExternalAccountKeyUntilItIsRight() throws Exception {
        cluster.updateSettings("acme_eab {}");
        cluster.runFor(Duration.ZERO);
        assertThat(cluster.view().getProblem().getMessage()).contains("--acme-eab-key-id ID --acme-eab-key-file FILE");

        useKey(KEY.replace('0', 'x'));
        cluster.runFor(Duration.ZERO);
        assertThat(cluster.view().getProblem().getMessage()).contains("external account binding JWS verification");

        useKey(KEY);
        runUntilIssued();
    }

    @Test
    void aWrongExternalAccountKeyKeepsTheAccount() throws Exception {
        runUntilIssued();
        String url = cluster.account().getUrl();
        useKey(KEY.replace('0', 'x'));
        cluster.runFor(Duration.ZERO);

        assertThat(cluster.account().hasNextUpdate()).as("refused").isTrue();
        assertThat(cluster.account().getUrl()).isEqualTo(url);
        assertThat(remoteAccount().contacts()).isNotEmpty();
    }

    @Test
    void removesTheContactAddress() throws Exception {
        runUntilIssued();
        cluster.updateSettings("acme_email: ''");
        cluster.runFor(Duration.ZERO);

        assertThat(remoteAccount().contacts()).isEmpty();
    }
}
