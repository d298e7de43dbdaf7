package dev.mure.cli.command.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.SampleViews;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.node.Pem;
import dev.mure.v1.ClientCertificate;
import dev.mure.v1.Cluster;
import dev.mure.v1.DeployScope;
import dev.mure.v1.GetClusterResponse;
import dev.mure.v1.GetSwarmStatusResponse;
import dev.mure.v1.IssueClientCertificateRequest;
import dev.mure.v1.IssueClientCertificateResponse;
import dev.mure.v1.OperatorRole;
import dev.mure.v1.RenewClientCertificateResponse;
import dev.mure.v1.RevokeClientCertificateRequest;
import dev.mure.v1.RevokeClientCertificateResponse;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.KeyFactory;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.X509EncodedKeySpec;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SwarmClientCertificateTest extends TestWithManager {

    /** X.509 certificates with the subjects {@code CN=alice} and {@code CN=root}. */
    private static final String ALICE = """
            MIIBdDCCARugAwIBAgIUNP3JbO2/7VSb/wM1VNmYMkJTIKAwCgYIKoZIzj0EAwIwEDEOMAwGA1UEAwwFYWxpY2UwHhcNMjYxMjIxMDEyMjIxWh
            cNNDYxMjE2MDEyMjIxWjAQMQ4wDAYDVQQDDAVhbGljZTBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABLaAyk5KCb0iOG3Z5Hr3dTwlFm5F7iOb
            icH86f19qANngWypySr9Z2BRVdDMPJ4dMezMVh8X56p+b5IW2mfkM6ijUzBRMB0GA1UdDgQWBBRz7MeO7hBuoyVa233xaNXZ7v4YWDAfBgNVHS
            MEGDAWgBRz7MeO7hBuoyVa233xaNXZ7v4YWDAPBgNVHRMBAf8EBTADAQH/MAoGCCqGSM49BAMCA0cAMEQCIEpKoJ55+5vU2cH6lJP5XgcP0W4T
            cO+PoKWYNZjbvW7+AiA+QaVcJw8J1Dh85DA0JFbZZAKaEbdZP1JLFfRTQedvcA==
            """;
    private static final String ALICE_RENEWED = """
            MIIBdTCCARugAwIBAgIUSO52AKZ+QrScbbfVwuMhBmKeRS4wCgYIKoZIzj0EAwIwEDEOMAwGA1UEAwwFYWxpY2UwHhcNMjYxMjI1MDQxNzI2Wh
            cNNDgxMTE5MDQxNzI2WjAQMQ4wDAYDVQQDDAVhbGljZTBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABJbBPPa+/PeNT0KuBJEFW0PdWp9eDy/G
            69ao7VCAqhPOGGidq0bGkXXeX00SXlxNWMt0We7NZTEQ9f38bfdliz6jUzBRMB0GA1UdDgQWBBQxiLQulneJ2qp3aHdwy6yK0bXEsDAfBgNVHS
            MEGDAWgBQxiLQulneJ2qp3aHdwy6yK0bXEsDAPBgNVHRMBAf8EBTADAQH/MAoGCCqGSM49BAMCA0gAMEUCIGhvoax9ncRNFiTSm15iF7yEWjfO
            ueF8Pcqa9DCh3F7yAiEA8mf5q9v/KB/LUtTI1ORjgi9UyVWkKj9pdcUK0ylFSO0=
            """;
    private static final String ROOT = """
            MIIBczCCARmgAwIBAgIUArPV8lDkWTWieYHS09THJPNlKmAwCgYIKoZIzj0EAwIwDzENMAsGA1UEAwwEcm9vdDAeFw0yNjEyMjEwMTIyMjFaFw
            00NjEyMTYwMTIyMjFaMA8xDTALBgNVBAMMBHJvb3QwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNCAAQevKNLd02trHB5dYbV/Cwo35RLLe3XSMum
            QPj7uth0rptdODNE59YgSE6zyupf9a5U0GBPcHFEgLAk63qv14Jyo1MwUTAdBgNVHQ4EFgQUeUk1qGbRkl4lgX/3sPVznLPN3iYwHwYDVR0jBB
            gwFoAUeUk1qGbRkl4lgX/3sPVznLPN3iYwDwYDVR0TAQH/BAUwAwEB/zAKBggqhkjOPQQDAgNIADBFAiEAvox15UxJcSsEOwm5Y1kGyZbh1jkJ
            Lr7BXkHbItsVGeYCIEg9j+M4P9cQVDx3rRodvQSNisrmoi/lSkjiOKPVOJPk
            """;

    private IssueClientCertificateRequest lastRequest() throws IOException {
        return IssueClientCertificateRequest.parseFrom(manager.bodies("IssueClientCertificate").getLast());
    }

    @Test
    void printsCertificateCaAndKey() throws Exception {
        manager.respond("IssueClientCertificate", IssueClientCertificateResponse.newBuilder()
                .setCertificate(ByteString.copyFromUtf8("cert")).setRootCertificate(ByteString.copyFromUtf8("root"))
                .build());
        CliRun run = mure("swarm", "client-certificate", "alice");
        assertThat(run.exitCode()).isEqualTo(ExitCode.OK);
        assertThat(run.out()).startsWith("""
                -----BEGIN CERTIFICATE-----
                Y2VydA==
                -----END CERTIFICATE-----
                -----BEGIN CERTIFICATE-----
                cm9vdA==
                -----END CERTIFICATE-----
                -----BEGIN PRIVATE KEY-----
                """).endsWith("-----END PRIVATE KEY-----\n");
        assertThat(lastRequest().getName()).isEqualTo("alice");
        assertThat(lastRequest().getRole()).isEqualTo(OperatorRole.OPERATOR_ROLE_READ_ONLY);
        assertThat(lastRequest().hasValid()).isFalse();
        assertThat(KeyFactory.getInstance("EC")
                .generatePublic(new X509EncodedKeySpec(lastRequest().getPublicKey().toByteArray()))).isNotNull();
        Path file = directory.resolve("alice.pem");
        assertThat(mure("swarm", "client-certificate", "--role", "admin", "--valid", "2h", "-o", file.toString(),
                "alice")).isEqualTo(new CliRun(ExitCode.OK, "", ""));
        assertThat(lastRequest().getRole()).isEqualTo(OperatorRole.OPERATOR_ROLE_ADMIN);
        assertThat(lastRequest().getValid().getSeconds()).isEqualTo(7_200);
        assertThat(file).content().endsWith("-----END PRIVATE KEY-----\n");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file))).isEqualTo("rw-------");
    }

    private static ByteString der(String base64) {
        return ByteString.copyFrom(Base64.getMimeDecoder().decode(base64));
    }

    @ParameterizedTest
    @CsvSource({"--output, alice", "--docker, alice/cert.pem"})
    void renewsOnlyTheCertificateAndKeepsFilePermissions(String outputFlag, String name) throws Exception {
        manager.respond("GetSwarmStatus", GetSwarmStatusResponse.newBuilder().setHttpAddress("manager1:7372").build());
        manager.respond("IssueClientCertificate", IssueClientCertificateResponse.newBuilder()
                .setCertificate(der(ALICE)).setRootCertificate(der(ROOT)).build());
        manager.respond("RenewClientCertificate",
                RenewClientCertificateResponse.newBuilder().setCertificate(der(ALICE_RENEWED)).build());
        mure("swarm", "client-certificate", "--renewable", outputFlag, directory.resolve("alice").toString(), "alice");
        assertThat(lastRequest().getRenewable()).isTrue();
        Path file =
                Files.setPosixFilePermissions(directory.resolve(name), PosixFilePermissions.fromString("r--r-----"));
        String before = Files.readString(file);
        String link = Files.createSymbolicLink(directory.resolve("link"), directory.resolve("alice")).toString();

        assertThat(mure("swarm", "client-certificate", "--renew", link).out()).startsWith(link + " was renewed");

        assertThat(file).hasContent(before.replace(Pem.encode(Pem.CERTIFICATE, der(ALICE).toByteArray()),
                Pem.encode(Pem.CERTIFICATE, der(ALICE_RENEWED).toByteArray())));
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file))).isEqualTo("r--r-----");
        assertThat(mure("swarm", "client-certificate", "--renew", link).out()).contains("needs no renewal yet");
        assertThat(mure("swarm", "client-certificate", "-q", "--renew", link))
                .isEqualTo(new CliRun(ExitCode.OK, "", ""));
    }

    @Test
    void reportsWhyRenewalFails() throws Exception {
        Path file = directory.resolve("notes");
        assertThat(mure("swarm", "client-certificate", "--renew", file.toString()).err())
                .isEqualTo("mure: can't renew " + file + ": no such file\n");
        Files.writeString(file, "hello");
        assertThat(mure("swarm", "client-certificate", "--renew", file.toString()).err())
                .endsWith("specify a path written by --output or --docker\n");
        assertThat(mure("swarm", "client-certificate", "--renew", file.toString(), "--valid", "2h").err())
                .contains("omit --valid");
    }

    @Test
    void writesDockerClientFilesAndPrintsSetupCommands() throws Exception {
        manager.respond("GetSwarmStatus",
                GetSwarmStatusResponse.newBuilder().setHttpAddress("manager1:7372").build());
        manager.respond("IssueClientCertificate", IssueClientCertificateResponse.newBuilder()
                .setCertificate(ByteString.copyFromUtf8("cert")).setRootCertificate(ByteString.copyFromUtf8("root"))
                .build());
        Path docker = directory.resolve("my certificates");
        CliRun run = mure("swarm", "client-certificate", "--docker", docker.toString(), "alice");
        assertThat(run.err()).isEmpty();
        assertThat(run.out().lines().map(String::strip)).contains(
                "export DOCKER_HOST=tcp://manager1:7372 DOCKER_TLS_VERIFY=1 DOCKER_CERT_PATH='" + docker + "'",
                "docker context create mure --docker 'host=tcp://manager1:7372,ca=" + docker + "/ca.pem,cert=" + docker
                        + "/cert.pem,key=" + docker + "/key.pem'");
        assertThat(docker.resolve("ca.pem")).content().contains("cm9vdA==");
        assertThat(docker.resolve("cert.pem")).content().contains("Y2VydA==");
        assertThat(docker.resolve("key.pem")).content().startsWith("-----BEGIN PRIVATE KEY-----");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(docker.resolve("key.pem"))))
                .isEqualTo("rw-------");

        assertThat(mure("swarm", "client-certificate", "--docker", docker.toString(), "bob").err())
                .startsWith("mure: " + docker + " contains another certificate's files");
        assertThat(manager.bodies("IssueClientCertificate")).as("no certificate was issued needlessly").hasSize(1);
    }

    @Test
    void issuesNoDockerCertificateWithoutAnHttpPort() {
        manager.respond("GetSwarmStatus", GetSwarmStatusResponse.getDefaultInstance());
        assertThat(
                mure("swarm", "client-certificate", "--docker", directory.resolve("alice").toString(), "alice").err())
                .startsWith("mure: this manager does not accept remote clients: start it with --http-port 7372");
        assertThat(manager.bodies("IssueClientCertificate")).isEmpty();
        assertThat(directory.resolve("alice")).doesNotExist();
    }

    /**
     * Reads them in the two ways that the manual describes: one by one, or all together from a file without the key,
     * because the key would otherwise cause a parse error.
     */
    @Test
    void javaCanParseTheCertificatesBeforeTheKey() throws Exception {
        manager.respond("IssueClientCertificate", IssueClientCertificateResponse.newBuilder()
                .setCertificate(ByteString.copyFrom(Base64.getMimeDecoder().decode(ALICE)))
                .setRootCertificate(ByteString.copyFrom(Base64.getMimeDecoder().decode(ROOT)))
                .build());
        String file = mure("swarm", "client-certificate", "alice").out();
        CertificateFactory factory = CertificateFactory.getInstance("X.509");

        InputStream wholeFile = new ByteArrayInputStream(file.getBytes(StandardCharsets.US_ASCII));
        assertThat(List.of(factory.generateCertificate(wholeFile), factory.generateCertificate(wholeFile)))
                .extracting(SwarmClientCertificateTest::subject).containsExactly("CN=alice", "CN=root");
        String withoutKey = file.substring(0, file.indexOf("-----BEGIN PRIVATE KEY"));
        assertThat(
                factory.generateCertificates(new ByteArrayInputStream(withoutKey.getBytes(StandardCharsets.US_ASCII))))
                .extracting(SwarmClientCertificateTest::subject).containsExactly("CN=alice", "CN=root");
    }

    private static String subject(Certificate certificate) {
        return ((X509Certificate) certificate).getSubjectX500Principal().getName();
    }

    @Test
    void listsAndRevokes() throws IOException {
        manager.respond("GetCluster", GetClusterResponse.newBuilder().setCluster(Cluster.newBuilder()
                .addClientCertificates(certificate("0123456789ab", "alice", 3_600)
                        .setRole(OperatorRole.OPERATOR_ROLE_ADMIN).setGivenBy("bob"))
                .addClientCertificates(certificate("fedcba987654", "carol", 3_600).setRevoked(true))
                .addClientCertificates(certificate("aaaaaaaaaaaa", "dave", -1))).build());
        assertThat(mure("swarm", "client-certificate", "--list", "--format",
                "{{.ID}} {{.Name}} {{.Role}} {{.Status}} {{.GivenBy}}").out()).isEqualTo("""
                        0123456789ab alice admin Good bob
                        fedcba987654 carol read-only Revoked\s
                        aaaaaaaaaaaa dave read-only Expired\s
                        """);
        assertThat(mure("swarm", "client-certificate", "--list", "-q").out())
                .isEqualTo("0123456789ab\nfedcba987654\naaaaaaaaaaaa\n");
        manager.respond("RevokeClientCertificate",
                RevokeClientCertificateResponse.newBuilder().setName("alice").build());
        assertThat(mure("swarm", "client-certificate", "--revoke", "0123"))
                .isEqualTo(new CliRun(ExitCode.OK, "alice\n", ""));
        assertThat(RevokeClientCertificateRequest.parseFrom(manager.bodies("RevokeClientCertificate").getFirst())
                .getId()).isEqualTo("0123");
    }

    @Test
    void listsTheLimitsOfDeployCertificatesOnlyIfThereAreAny() {
        Cluster.Builder cluster = Cluster.newBuilder().addClientCertificates(certificate("0123456789ab", "ann", 3_600));
        manager.respond("GetCluster", GetClusterResponse.newBuilder().setCluster(cluster).build());
        cluster.addClientCertificates(
                certificate("fedcba987654", "ci", 3_600).setRole(OperatorRole.OPERATOR_ROLE_DEPLOY)
                        .setDeployScope(DeployScope.newBuilder().setStack("shop").setMaxReplicas(3)));
        manager.respond("GetCluster", GetClusterResponse.newBuilder().setCluster(cluster).build());

        assertThat(mure("swarm", "client-certificate", "--list").out()).contains("ann").doesNotContain("STACK");
        assertThat(mure("swarm", "client-certificate", "--list").out()).containsPattern("STACK +MAX REPLICAS\n")
                .containsPattern("ci +deploy .* shop +3\n");
    }

    private static ClientCertificate.Builder certificate(String digest, String name, long seconds) {
        return ClientCertificate.newBuilder()
                .setKeyDigest(ByteString.fromHex(digest + "ff"))
                .setName(name)
                .setRole(OperatorRole.OPERATOR_ROLE_READ_ONLY)
                .setNotAfter(Timestamp.newBuilder().setSeconds(SampleViews.NOW.plusSeconds(seconds).getEpochSecond()));
    }

    @Test
    void requestsADeployCertificateAndPrintsTheWarnings() throws IOException {
        manager.respond("GetSwarmStatus", GetSwarmStatusResponse.getDefaultInstance());
        manager.respond("IssueClientCertificate",
                IssueClientCertificateResponse.newBuilder().addWarnings("has access to its hosts").build());

        CliRun run = mure("swarm", "client-certificate", "--role", "deploy", "--stack", "shop", "--max-replicas", "3",
                "ci");

        assertThat(run.err()).isEqualTo("mure: has access to its hosts\n");
        assertThat(lastRequest().getRole()).isEqualTo(OperatorRole.OPERATOR_ROLE_DEPLOY);
        assertThat(lastRequest().getDeployScope())
                .isEqualTo(DeployScope.newBuilder().setStack("shop").setMaxReplicas(3).build());
    }

    @Test
    void aStackAndTheDeployRoleGoOnlyTogether() {
        assertThat(mure("swarm", "client-certificate", "--role", "deploy", "ci").err())
                .startsWith("mure: --role deploy needs --stack STACK");
        assertThat(mure("swarm", "client-certificate", "--role", "admin", "--stack", "shop", "ci").err())
                .startsWith("mure: --stack and --max-replicas need --role deploy");
    }

    @Test
    void rejectsAnUnknownRoleOrAMissingName() {
        assertThat(mure("swarm", "client-certificate", "--role", "root", "alice").err())
                .startsWith("mure: unknown role root: expected admin, read-only or deploy");
        assertThat(mure("swarm", "client-certificate").err()).startsWith("mure: missing argument: NAME");
    }
}
