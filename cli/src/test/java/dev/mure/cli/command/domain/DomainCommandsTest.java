package dev.mure.cli.command.domain;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.SampleViews;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.features.FeatureLevel;
import dev.mure.node.Pem;
import dev.mure.spec.domain.DomainText;
import dev.mure.v1.Consistency;
import dev.mure.v1.DomainSettingsUpdate;
import dev.mure.v1.ExternalAccountKey;
import dev.mure.v1.GetClusterResponse;
import dev.mure.v1.GetServiceResponse;
import dev.mure.v1.GetSwarmStatusResponse;
import dev.mure.v1.ListDomainsRequest;
import dev.mure.v1.ListDomainsResponse;
import dev.mure.v1.ManagerStatus;
import dev.mure.v1.RenewDomainRequest;
import dev.mure.v1.RenewDomainResponse;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse;
import dev.mure.v1.UpdateSwarmRequest;
import dev.mure.v1.UpdateSwarmResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code mure domain}, and the flags of {@code swarm update} for domains. */
class DomainCommandsTest extends TestWithManager {

    private static final String ROOT = """
            -----BEGIN CERTIFICATE-----
            MIIBcjCCARmgAwIBAgIUUE58QDbJnPHGtVoh/lO4+QPhM9MwCgYIKoZIzj0EAwIw
            DzENMAsGA1UEAwwEcm9vdDAeFw0yNjEyMjcxMzM4MjFaFw0zNjEyMjQxMzM4MjFa
            MA8xDTALBgNVBAMMBHJvb3QwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNCAATb9wxh
            0dk/z+hDx88nS8KcnQn0n8LTyILjMwebQCODI7CJaOQNQGyeGCCWIPt6l6PcnsSu
            gpgKBLBkfGRHW2cgo1MwUTAdBgNVHQ4EFgQUaI+x7ov8nSYEwqHTmwYicLPO7eMw
            HwYDVR0jBBgwFoAUaI+x7ov8nSYEwqHTmwYicLPO7eMwDwYDVR0TAQH/BAUwAwEB
            /zAKBggqhkjOPQQDAgNHADBEAiAaF3X+FyuWBWf3RQkAJ32Bo5Y2U49WEVE/rtzi
            JMuEXQIgZGo2Tl1j7aglk7pBidalX4SQ7UXONsL6jH64MNBfGnA=
            -----END CERTIFICATE-----
            """;

    @BeforeEach
    void stubManager() {
        manager.respond("GetSwarmStatus", GetSwarmStatusResponse.newBuilder()
                .addManagers(ManagerStatus.newBuilder().setLeader(true).setFeatureLevel(FeatureLevel.CURRENT))
                .build());
        manager.respond("UpdateSwarm", UpdateSwarmResponse.getDefaultInstance());
    }

    private DomainSettingsUpdate sentSettings() throws IOException {
        return UpdateSwarmRequest.parseFrom(manager.bodies("UpdateSwarm").getLast()).getSwarmUpdate()
                .getDomainSettings();
    }

    @Test
    void listsDomainsWithTheirCertificates() throws IOException {
        long now = SampleViews.NOW.getEpochSecond();
        long day = 24 * 3600;
        manager.respond("ListDomains", TextFormat.parse("""
                domains { domain { name: 'a.test' target: 80 } url: 'https://a.test' service_name: 'web'
                  certificate { source: 'https://acme.test/dir' not_after { seconds: %d } } next_attempt { seconds: %d } }
                domains { domain { name: 'a.test' path: '/v1' target: 81 } url: 'https://a.test/v1' service_name: 'api'
                  next_attempt { seconds: 1 } problem { message: 'no DNS record' } }
                domains { domain { name: 'b.test' target: 80 certificate: 'pem' } url: 'https://b.test'
                  service_name: 'web' certificate { source: 'secret:1' not_after { seconds: %d } } }
                domains { domain { name: 'c.test' redirect: 'a.test' tls: OFF } url: 'http://c.test' service_name: 'web' }
                """.formatted(now + 35 * day, now + 5 * day, now - 3 * day), ListDomainsResponse.class));

        assertThat(mure("domain", "ls").out().lines().map(line -> line.strip().replaceAll(" {2,}", " | ")))
                .containsExactly("URL | SERVICE | TARGET | CERTIFICATE | EXPIRES | NEXT ATTEMPT | PROBLEM",
                        "https://a.test | web | 80 | acme.test | in 5 weeks | in 5 days",
                        "https://a.test/v1 | api | 81 | pending | now | no DNS record",
                        "https://b.test | web | 80 | secret pem | expired 3 days ago",
                        "http://c.test | web | a.test | off");
        assertThat(mure("domain", "ls", "--format", "{{.Spec}}").out()).contains("\nb.test:80,certificate=pem\n");
        assertThat(mure("domain", "ls", "-q", "--stale", "web").out()).isEqualTo("a.test\nb.test\nc.test\n");
        assertThat(ListDomainsRequest.parseFrom(manager.bodies("ListDomains").getLast())).isEqualTo(
                ListDomainsRequest.newBuilder().setService("web").setConsistency(Consistency.CONSISTENCY_STALE)
                        .build());
    }

    @Test
    void printsTheInternalRootOnceItExists() {
        manager.respond("ListDomains", ListDomainsResponse.getDefaultInstance())
                .respond("ListDomains", ListDomainsResponse.newBuilder().setInternalRoot(ROOT).build());

        assertThat(mure("domain", "ca")).isEqualTo(new CliRun(ExitCode.FAILURE, "", "mure: the cluster has no"
                + " internal authority yet: it is created for the first domain with tls=internal\n"));
        assertThat(mure("domain", "ca")).isEqualTo(new CliRun(ExitCode.OK, ROOT, ""));
    }

    @Test
    void renewsTheNormalizedName() throws IOException {
        manager.respond("RenewDomain", RenewDomainResponse.getDefaultInstance());

        assertThat(mure("domain", "renew", "A.test.")).isEqualTo(new CliRun(ExitCode.OK, "a.test\n", ""));
        assertThat(RenewDomainRequest.parseFrom(manager.bodies("RenewDomain").getLast()).getName()).isEqualTo("a.test");
    }

    private void stubMove(int replicas, String... laterViews) throws IOException {
        manager.respond("ListDomains", TextFormat.parse(
                "domains { domain { name: 'a.test' path: '/v1' target: 80 sticky: true } }", ListDomainsResponse.class))
                .respond("UpdateService", UpdateServiceResponse.getDefaultInstance())
                .respond("GetService", TextFormat.parse(
                        "service { id: 'id' spec { name: 'api' replicated { replicas: " + replicas + " } } }",
                        GetServiceResponse.class));
        for (String view : laterViews) {
            manager.respond("GetService", TextFormat.parse(
                    "service { spec { endpoint { domains { name: 'a.test' path: '/v1' } } } " + view + " }",
                    GetServiceResponse.class));
        }
    }

    @ParameterizedTest
    @CsvSource({"A.test/v1/, 80", "a.test/v1:81, 81"})
    void movesADomainWithItsOptionsAndWaitsForIt(String domain, int port) throws IOException {
        String waiting = "pending_domains: 'a.test/v1' trouble: 'api.1: nothing listens'";
        stubMove(1, waiting, waiting, "");

        assertThat(mure("domain", "move", domain, "api"))
                .isEqualTo(new CliRun(ExitCode.OK, "a.test/v1\n", "waiting: api.1: nothing listens\n"));
        UpdateServiceRequest sent = UpdateServiceRequest.parseFrom(manager.bodies("UpdateService").getLast());
        assertThat(sent.getTakeOverDomains()).isTrue();
        assertThat(sent.getSpec().getEndpoint().getDomainsList()).map(DomainText::format)
                .containsExactly("a.test/v1:" + port + ",sticky");
    }

    @Test
    void aMoveEndsAtTheProgressDeadline() throws IOException {
        manager.respond("ListDomains",
                TextFormat.parse("domains { domain { name: 'a.test' target: 80 } }", ListDomainsResponse.class))
                .respond("UpdateService", UpdateServiceResponse.getDefaultInstance())
                .respond("GetService", TextFormat.parse("""
                        service { pending_domains: 'a.test' spec { name: 'api' endpoint { domains { name: 'a.test' } }
                          update { progress_deadline { seconds: 1 } } } }
                        """, GetServiceResponse.class));

        assertThat(mure("domain", "move", "a.test", "api")).isEqualTo(new CliRun(ExitCode.TIMED_OUT, "",
                "mure: a.test has not moved yet, and does once service api is ready: see 'mure explain api', or cancel"
                        + " with 'mure service update --domain-rm a.test api'\n"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            a.test           | 1 | no service has the domain a.test
            a.test/v1        | 0 | service api has no task to serve a.test/v1
            a.test/v1,sticky | 1 | a domain moves with its options
            a.test/v1:0      | 1 | the port on which the tasks listen
            """)
    void refusesAnImpossibleMove(String domain, int replicas, String message) throws IOException {
        stubMove(replicas);

        assertThat(mure("domain", "move", domain, "api").err()).contains(message);
        assertThat(manager.bodies("UpdateService")).isEmpty();
    }

    @Test
    void showsTheSettings() throws IOException {
        manager.respond("GetCluster", TextFormat.parse(
                "cluster { domain_settings { trusted_proxies: ['10.0.0.0/8', '::1'] } }", GetClusterResponse.class));

        assertThat(mure("domain", "settings").out()).isEqualTo("""
                ACME directory:  Let's Encrypt
                ACME terms:      not agreed: read them, then run 'mure swarm update --acme-agree-terms'
                ACME email:      none
                ACME roots:      public
                Trusted proxies: 10.0.0.0/8, ::1
                PROXY protocol:  off
                """);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            --acme-agree-terms --acme-email a@a.test        | acme_terms_agreed: true acme_email: 'a@a.test'
            --acme-agree-terms=false                        | acme_terms_agreed: false
            --acme-directory https://acme.test/dir          | acme_directory: 'https://acme.test/dir'
            --acme-directory= --acme-roots=                 | acme_directory: '' acme_roots: ''
            --trusted-proxy 10.0.0.0/8 --trusted-proxy ::1  | set_trusted_proxies: true trusted_proxies: ['10.0.0.0/8', '::1']
            --proxy-protocol                                | proxy_protocol: true
            --proxy-protocol=false                          | proxy_protocol: false
            --acme-eab-key-id=                              | acme_eab {}
            --trusted-proxy=                                | set_trusted_proxies: true
            """)
    void swarmUpdateSendsOnlyTheGivenSettings(String flags, String expected) throws IOException {
        assertThat(mure(("swarm update " + flags).split(" ", -1)))
                .isEqualTo(new CliRun(ExitCode.OK, "Swarm updated.\n", ""));
        assertThat(sentSettings()).isEqualTo(TextFormat.parse(expected, DomainSettingsUpdate.class));
    }

    @ParameterizedTest
    @ValueSource(strings = {"-_-_AQ", "+/+/AQ==\r\n"})
    void readsTheExternalAccountKeyFromAFileOrStandardInput(String content) throws IOException {
        Path file = Files.writeString(directory.resolve("key"), content);
        ExternalAccountKey expected =
                ExternalAccountKey.newBuilder().setId("kid").setKey(ByteString.fromHex("fbffbf01")).build();

        mure("swarm", "update", "--acme-eab-key-id", "kid", "--acme-eab-key-file", file.toString());
        CliRun.withInput(manager, content, "swarm", "update", "--acme-eab-key-id", "kid", "--acme-eab-key-file", "-");

        assertThat(manager.bodies("UpdateSwarm")).hasSize(2).allSatisfy(body -> assertThat(
                UpdateSwarmRequest.parseFrom(body).getSwarmUpdate().getDomainSettings().getAcmeEab())
                .isEqualTo(expected));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            --acme-eab-key-id kid                             | c2VjcmV0      | give both
            --acme-eab-key-file -                             | c2VjcmV0      | give both
            --acme-eab-key-id kid --acme-eab-key-file -       | key: c2VjcmV0 | expected only the HMAC key in Base64
            --acme-eab-key-id kid --acme-eab-key-file -       | c2VjcmV0A     | expected only the HMAC key in Base64
            --acme-eab-key-id kid --acme-eab-key-file -       | ''            | expected only the HMAC key in Base64
            --acme-eab-key-id k --acme-eab-key-file c2VjcmV0  | ''            | the file can't be read
            """)
    void anUnusableExternalAccountKeyIsNeitherSentNorShown(String flags, String input, String problem) {
        assertThat(CliRun.withInput(manager, input, ("swarm update " + flags).split(" ", -1)).err()).contains(problem)
                .doesNotContain("c2VjcmV0");
        assertThat(manager.requests()).isEmpty();
    }

    @Test
    void showsTheIdOfTheExternalAccountKey() throws IOException {
        manager.respond("GetCluster",
                TextFormat.parse("cluster { domain_settings { acme_eab_key_id: 'kid' } }", GetClusterResponse.class));

        assertThat(mure("domain", "settings").out()).contains("\nACME EAB key id: kid\n");
    }

    @Test
    void sendsNothingOfTheRootsFileButItsCertificates() throws IOException {
        Path file = Files.writeString(directory.resolve("roots.pem"),
                ("\uFEFF" + Pem.encode(Pem.PRIVATE_KEY, new byte[32]) + ROOT).replace("\n", "\r\n"));

        assertThat(mure("swarm", "update", "--acme-roots", file.toString()).exitCode()).isEqualTo(ExitCode.OK);
        assertThat(sentSettings().getAcmeRoots()).isEqualTo(ROOT);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            hello                                                    | has no certificate
            -----BEGIN CERTIFICATE-----AAAA                          | has a truncated or corrupt certificate
            -----BEGIN CERTIFICATE-----AAAA-----END CERTIFICATE----- | has a truncated or corrupt certificate
            """)
    void anUnusableRootsFileChangesNothing(String content, String problem) throws IOException {
        Path file = Files.writeString(directory.resolve("roots.pem"), content);

        assertThat(mure("swarm", "update", "--host-access", "--acme-roots", file.toString()).err())
                .startsWith("mure: --acme-roots: " + file + " " + problem);
        assertThat(manager.requests()).isEmpty();
    }
}
