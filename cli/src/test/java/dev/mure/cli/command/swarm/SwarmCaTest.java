package dev.mure.cli.command.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Duration;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.features.FeatureLevel;
import dev.mure.node.Pem;
import dev.mure.v1.AwaitedNode;
import dev.mure.v1.GetRootResponse;
import dev.mure.v1.GetSwarmStatusResponse;
import dev.mure.v1.ManagerStatus;
import dev.mure.v1.NodeState;
import dev.mure.v1.RequestId;
import dev.mure.v1.RootView;
import dev.mure.v1.RotateRootRequest;
import dev.mure.v1.RotateRootResponse;
import dev.mure.v1.SetCertificateLifetimeRequest;
import dev.mure.v1.SetCertificateLifetimeResponse;
import dev.mure.v1.SetTaskHistoryLimitRequest;
import dev.mure.v1.SetTaskHistoryLimitResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SwarmCaTest extends TestWithManager {

    private static final RootView ROOT = RootView.newBuilder().setCertificate(ByteString.copyFromUtf8("root"))
            .setNodes(3).setNodesDone(3).build();
    private static final String PEM = "-----BEGIN CERTIFICATE-----\ncm9vdA==\n-----END CERTIFICATE-----\n";
    private static final String DIGEST =
            "desired root digest: sha256:4813494d137e1631bba301d5acab6e7bb7aa74ce1185d456565ef51d737677b2\n";

    @TempDir
    private Path dir;

    private static RootView halfway() {
        return ROOT.toBuilder().setReplacing(true).setNodesDone(1)
                .addAwaited(AwaitedNode.newBuilder().setName("w1").setState(NodeState.NODE_STATE_READY))
                .addAwaited(AwaitedNode.newBuilder().setName("w2").setState(NodeState.NODE_STATE_DOWN))
                .setAbsentGraceLeft(Duration.newBuilder().setSeconds(3_590)).build();
    }

    private void stubRoot(RootView... views) {
        for (RootView view : views) {
            manager.respond("GetRoot", GetRootResponse.newBuilder().setRoot(view).build());
        }
        manager.respond("RotateRoot", RotateRootResponse.newBuilder().setIndex(7).build());
    }

    @Test
    void printsTheRootCertificate() {
        stubRoot(ROOT);
        assertThat(mure("swarm", "ca")).isEqualTo(new CliRun(ExitCode.OK, PEM, ""));
    }

    @Test
    void printsTheRotationProgressWithTheRoot() {
        stubRoot(halfway());
        assertThat(mure("swarm", "ca")).isEqualTo(new CliRun(ExitCode.OK, PEM,
                "mure: root rotation in progress: 1 of 3 nodes have new certificates, waiting for w1,"
                        + " w2 (down); waiting for down nodes for 1h0m0s at most\n"));
    }

    @Test
    void rotatesAndShowsProgress() throws IOException {
        stubRoot(halfway(), halfway(), ROOT);
        assertThat(mure("swarm", "ca", "--rotate", "--wait-for-down", "10m")).isEqualTo(new CliRun(ExitCode.OK, DIGEST
                + "  rotated TLS certificates:  1/3 nodes\n  rotated CA certificates:   0/3 nodes\nwaiting for w1,"
                + " w2 (down); waiting for down nodes for 1h0m0s at most\n  rotated TLS certificates:  3/3"
                + " nodes\n  rotated CA certificates:   3/3 nodes\n" + PEM, ""));
        assertThat(RotateRootRequest.parseFrom(manager.bodies("RotateRoot").getFirst())).isEqualTo(
                RotateRootRequest.newBuilder().setRequest(RequestId.newBuilder().setId("request-1"))
                        .setAbsentGrace(Duration.newBuilder().setSeconds(600)).build());
    }

    @Test
    void quietWaitsAndDetachedDoesNot() {
        stubRoot(halfway(), ROOT);
        assertThat(mure("swarm", "ca", "--rotate", "--quiet")).isEqualTo(new CliRun(ExitCode.OK, "", ""));
        assertThat(manager.bodies("GetRoot")).hasSize(2);
        assertThat(mure("swarm", "ca", "--rotate", "--detach")).isEqualTo(new CliRun(ExitCode.OK, "", ""));
        assertThat(manager.bodies("GetRoot")).hasSize(2);
    }

    /** A remote operator loses access as a result of the rotation that they requested; that is not a failure. */
    @Test
    void succeedsIfTheRotationInvalidatesTheClientCertificate() {
        stubRoot(halfway());
        manager.reject("GetRoot", 403, "permission_denied", "the certificate of alice was revoked");
        CliRun run = mure("swarm", "ca", "--rotate", "--quiet");
        assertThat(run.exitCode()).isEqualTo(ExitCode.OK);
        assertThat(run.err())
                .startsWith("mure: the root was rotated, so this command's client certificate is no longer valid");
    }

    /** The client certificate may become invalid immediately after the last poll. */
    @Test
    void sendsNoMoreRequestsOnceTheRotationIsComplete() {
        stubRoot(halfway(), ROOT);
        manager.reject("GetRoot", 403, "permission_denied", "the certificate of alice was revoked");
        CliRun run = mure("swarm", "ca", "--rotate");
        assertThat(run.exitCode()).isEqualTo(ExitCode.OK);
        assertThat(run.out()).endsWith(PEM);
    }

    @Test
    void acceptsAUserProvidedRoot() throws IOException {
        stubRoot(ROOT);
        Path certificate = Files.writeString(dir.resolve("ca.pem"), PEM);
        Path key = Files.writeString(dir.resolve("ca.key"), Pem.encode(Pem.PRIVATE_KEY, new byte[]{1}));
        assertThat(mure("swarm", "ca", "--rotate", "-d", "--ca-cert", certificate.toString(), "--ca-key",
                key.toString()).exitCode()).isEqualTo(ExitCode.OK);
        RotateRootRequest request = RotateRootRequest.parseFrom(manager.bodies("RotateRoot").getFirst());
        assertThat(request.getRootCertificate()).isEqualTo(ROOT.getCertificate());
        assertThat(request.getRootKey().toByteArray()).containsExactly(1);

        CliRun withoutKey = mure("swarm", "ca", "--rotate", "--ca-cert", certificate.toString());
        assertThat(withoutKey.err()).startsWith("mure: --ca-cert and --ca-key must be used together");
        CliRun swapped = mure("swarm", "ca", "--rotate", "--ca-cert", key.toString(), "--ca-key", key.toString());
        assertThat(swapped.err()).startsWith("mure: --ca-cert " + key + ": expected one CERTIFICATE in PEM, found 0");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"--detach", "--quiet", "--ca-cert=x", "--ca-key=x", "--cert-expiry=1h", "--wait-for-down=1h"})
    void rotationFlagsRequireRotate(String flag) {
        CliRun run = mure("swarm", "ca", flag);
        assertThat(run.exitCode()).isEqualTo(ExitCode.WRONG_USAGE);
        assertThat(run.err()).contains(" requires --rotate");
        assertThat(manager.requests()).isEmpty();
    }

    @Test
    void setsTheTaskHistoryLimit() throws IOException {
        manager.respond("GetSwarmStatus", GetSwarmStatusResponse.newBuilder()
                .addManagers(ManagerStatus.newBuilder().setLeader(true).setFeatureLevel(FeatureLevel.CURRENT))
                .build());
        manager.respond("SetTaskHistoryLimit", SetTaskHistoryLimitResponse.getDefaultInstance());
        assertThat(mure("swarm", "update", "--cert-expiry", "48h", "--task-history-limit", "many").err())
                .contains("--task-history-limit");
        assertThat(manager.requests()).isEmpty();
        assertThat(mure("swarm", "update", "--task-history-limit", "3"))
                .isEqualTo(new CliRun(ExitCode.OK, "Swarm updated.\n", ""));
        assertThat(SetTaskHistoryLimitRequest.parseFrom(manager.bodies("SetTaskHistoryLimit").getFirst()).getLimit())
                .isEqualTo(3);
    }

    @Test
    void setsTheCertificateLifetime() throws IOException {
        manager.respond("SetCertificateLifetime", SetCertificateLifetimeResponse.getDefaultInstance());
        assertThat(mure("swarm", "update", "--cert-expiry", "48h"))
                .isEqualTo(new CliRun(ExitCode.OK, "Swarm updated.\n", ""));
        assertThat(SetCertificateLifetimeRequest.parseFrom(manager.bodies("SetCertificateLifetime").getFirst())
                .getLifetime()).isEqualTo(Duration.newBuilder().setSeconds(172_800).build());
    }
}
