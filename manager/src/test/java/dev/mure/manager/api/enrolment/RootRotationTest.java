package dev.mure.manager.api.enrolment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.util.Durations;
import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.api.common.InMemoryManager;
import dev.mure.manager.planning.RootRotationRule;
import dev.mure.trust.CertificateAuthority;
import dev.mure.trust.Certificates;
import dev.mure.trust.JoinToken;
import dev.mure.trust.NodeRole;
import dev.mure.trust.RootCertificate;
import dev.mure.v1.AwaitedNode;
import dev.mure.v1.CertificateRole;
import dev.mure.v1.ClientCertificate;
import dev.mure.v1.Cluster;
import dev.mure.v1.ClusterTrust;
import dev.mure.v1.ConfirmCertificateRequest;
import dev.mure.v1.ConfirmCertificateResponse;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.EnrolNode;
import dev.mure.v1.EnrolmentGrpc;
import dev.mure.v1.GetRootRequest;
import dev.mure.v1.Mutation;
import dev.mure.v1.NodeEnrolment;
import dev.mure.v1.NodeState;
import dev.mure.v1.RequestId;
import dev.mure.v1.RootStanding;
import dev.mure.v1.RootView;
import dev.mure.v1.RotateRootRequest;
import dev.mure.v1.RotateRootResponse;
import dev.mure.v1.SetCertificateLifetimeRequest;
import dev.mure.v1.SetCertificateLifetimeResponse;
import dev.mure.v1.SetNodeState;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the rotation of the cluster's root CA through a real gRPC server. Progress is derived from the state alone. */
class RootRotationTest {

    private static final RootCertificate OLD = InMemoryManager.TRUST.authority.root();
    private static final Duration GRACE = Duration.ofMinutes(20);

    private final FakeState state = new FakeState();
    private InMemoryManager leader;
    private ManagedChannel channel;
    private ControlGrpc.ControlBlockingStub control;

    @BeforeEach
    void open() throws IOException {
        leader = new InMemoryManager("m1", state, Duration.ofSeconds(2));
        leader.initialise();
        channel = leader.connect();
        control = ControlGrpc.newBlockingStub(channel);
        node("m1", CertificateRole.CERTIFICATE_ROLE_MANAGER, NodeState.NODE_STATE_UNKNOWN);
        node("w1", CertificateRole.CERTIFICATE_ROLE_WORKER, NodeState.NODE_STATE_READY);
        node("w2", CertificateRole.CERTIFICATE_ROLE_WORKER, NodeState.NODE_STATE_DOWN);
    }

    @AfterEach
    void close() {
        channel.shutdownNow();
        leader.close();
    }

    private void node(String id, CertificateRole role, NodeState nodeState) {
        state.apply(Mutation.newBuilder()
                .setEnrolNode(EnrolNode.newBuilder().setNodeId(id).setName(id).setEnrolment(NodeEnrolment.newBuilder()
                        .setRole(role)
                        .setRootDigest(ByteString.copyFrom(OLD.digest()))))
                .build(),
                Mutation.newBuilder().setSetNodeState(SetNodeState.newBuilder().setNodeId(id).setState(nodeState))
                        .build());
    }

    private void rotate() {
        RotateRootResponse _ = control.rotateRoot(RotateRootRequest.newBuilder()
                .setAbsentGrace(Durations.fromSeconds(GRACE.toSeconds())).build());
    }

    private RootView root() {
        return control.getRoot(GetRootRequest.getDefaultInstance()).getRoot();
    }

    private ClusterTrust trust() {
        return state.current().cluster().orElseThrow().getTrust();
    }

    private RootStanding standing(String node) {
        return DesiredMembership.of(state.current(), node).orElseThrow().getRoot();
    }

    private void exchanged(String node, ByteString digest) {
        ManagedChannel own = leader.connectAs(node);
        try {
            ConfirmCertificateResponse _ = EnrolmentGrpc.newBlockingStub(own).confirmCertificate(
                    ConfirmCertificateRequest.newBuilder().setRootDigest(digest).build());
        } finally {
            own.shutdownNow();
        }
    }

    /** Runs the leader's periodic check once. Returns true if it completed the rotation. */
    private boolean look() {
        Optional<Mutation> end = RootRotationRule.tryComplete(state.current(), state.nowMillis(), Set.of("m1-1"));
        end.ifPresent(state::apply);
        return end.isPresent();
    }

    @Test
    void theOldRootGoesWhenAllNodesHaveCertificatesOfTheNewOne() {
        JoinToken old = InMemoryManager.TRUST.token(NodeRole.WORKER);
        rotate();
        ByteString fresh = trust().getRotation().getRootDigest();
        assertThat(trust().getRootCertificate().toByteArray()).as("what is trusted").isEqualTo(OLD.encoded());
        assertThat(root().getReplacing()).isTrue();
        assertThat(root().getAwaitedList()).extracting(AwaitedNode::getName).containsExactly("host-m1", "w1", "w2");
        assertThat(standing("w1")).isEqualTo(RootStanding.newBuilder().setDigest(fresh).setExchanging(true)
                .setKnownDigest(ByteString.copyFrom(OLD.digest())).build());

        for (String node : new String[]{"m1", "w1", "w2"}) {
            assertThat(look()).as("before %s has exchanged its certificate", node).isFalse();
            exchanged(node, fresh);
        }
        assertThat(look()).isTrue();
        assertThat(look()).isFalse();

        assertThat(Certificates.sha256(trust().getRootCertificate().toByteArray())).isEqualTo(fresh.toByteArray());
        assertThat(trust().hasRotation()).isFalse();
        assertThat(standing("w1").getExchanging()).isFalse();
        assertThat(root().getReplacing()).isFalse();
        assertThat(root().getNodesDone()).isEqualTo(3);
        assertThat(trust().getWorkerSecret()).isNotEmpty().satisfies(
                secret -> assertThat(old.hasSecret(secret)).as("the secret of the old join token").isFalse());
    }

    @Test
    void aNodeThatIsDownIsWaitedForButNotForEver() {
        rotate();
        ByteString fresh = trust().getRotation().getRootDigest();
        exchanged("m1", fresh);
        exchanged("w1", fresh);
        state.advance(GRACE.minusSeconds(1));
        assertThat(look()).isFalse();
        assertThat(root().getAwaitedList()).extracting(AwaitedNode::getState)
                .containsExactly(NodeState.NODE_STATE_DOWN);
        assertThat(Durations.toSeconds(root().getAbsentGraceLeft())).isEqualTo(1);
        state.advance(Duration.ofSeconds(1));
        assertThat(look()).isTrue();
        assertThat(root().getNodesDone()).isEqualTo(2);
    }

    /** Completing the rotation would lock out a live node. */
    @ParameterizedTest
    @CsvSource({"m1, w1", "w1, m1"})
    void aNodeThatIsThereIsWaitedForHoweverLongItTakes(String waiting, String done) {
        rotate();
        exchanged(done, trust().getRotation().getRootDigest());
        state.advance(GRACE.multipliedBy(10));
        assertThat(look()).isFalse();
        exchanged(waiting, trust().getRotation().getRootDigest());
        assertThat(look()).isTrue();
    }

    @Test
    void aNewLeaderHearsFromTheOthersBeforeItTakesThemForDead() {
        rotate();
        exchanged("w1", trust().getRotation().getRootDigest());
        state.advance(GRACE);
        state.apply(Mutation.newBuilder().setLeaderBegan(dev.mure.v1.LeaderBegan.getDefaultInstance()).build());
        assertThat(RootRotationRule.tryComplete(state.current(), state.nowMillis(), Set.of())).isEmpty();
        state.advance(Duration.ofSeconds(5));
        assertThat(RootRotationRule.tryComplete(state.current(), state.nowMillis(), Set.of())).isPresent();
    }

    @Test
    void aSecondRotationDuringTheFirstBeginsAnewUnderTheSameOldRoot() {
        rotate();
        ByteString first = trust().getRotation().getRootDigest();
        exchanged("m1", first);
        rotate();
        ByteString second = trust().getRotation().getRootDigest();
        assertThat(second).isNotEqualTo(first);
        assertThat(trust().getRootCertificate().toByteArray()).isEqualTo(OLD.encoded());
        exchanged("w1", second);
        exchanged("w2", second);
        assertThat(look()).as("while m1 has a certificate of the first").isFalse();
        exchanged("m1", second);
        assertThat(look()).isTrue();
    }

    @Test
    void aRepeatedRequestIsNoSecondRotation() {
        RotateRootRequest request =
                RotateRootRequest.newBuilder().setRequest(RequestId.newBuilder().setId("r")).build();
        RotateRootResponse answer = control.rotateRoot(request);
        ByteString digest = trust().getRotation().getRootDigest();
        assertThat(control.rotateRoot(request)).isEqualTo(answer);
        assertThat(trust().getRotation().getRootDigest()).isEqualTo(digest);
    }

    @Test
    void certificatesOfOperatorsEndWithTheRootThatSignedThem() {
        Cluster cluster = state.current().cluster().orElseThrow();
        state.apply(Mutation.newBuilder().setPutCluster(cluster.toBuilder()
                .addClientCertificates(ClientCertificate.newBuilder().setName("before"))).build());
        rotate();
        state.apply(Mutation.newBuilder().setPutCluster(state.current().cluster().orElseThrow().toBuilder()
                .addClientCertificates(ClientCertificate.newBuilder().setName("meanwhile"))).build());
        for (String node : new String[]{"m1", "w1", "w2"}) {
            exchanged(node, trust().getRotation().getRootDigest());
        }
        assertThat(look()).isTrue();
        assertThat(state.current().cluster().orElseThrow().getClientCertificatesList()).containsExactly(
                ClientCertificate.newBuilder().setName("before").setRevoked(true).build(),
                ClientCertificate.newBuilder().setName("meanwhile").build());
    }

    @Test
    void doesNotBeginBeforeEveryNodeCanFollow() {
        state.apply(Mutation.newBuilder().setEnrolNode(EnrolNode.newBuilder().setNodeId("w1").setName("w1")
                .setEnrolment(NodeEnrolment.newBuilder().setRole(CertificateRole.CERTIFICATE_ROLE_WORKER))).build());
        assertThatThrownBy(this::rotate)
                .hasMessageContaining("FAILED_PRECONDITION: node w1 has not yet confirmed that it supports root rotation");
        assertThat(trust().hasRotation()).isFalse();
    }

    @Test
    void takesARootOfTheOperatorsOwn() {
        CertificateAuthority own =
                CertificateAuthority.create("somebody", InMemoryManager.TRUST.random, Instant.now());
        RotateRootRequest request = RotateRootRequest.newBuilder()
                .setRootCertificate(ByteString.copyFrom(own.root().encoded()))
                .setRootKey(ByteString.copyFrom(own.encodedKey()))
                .build();
        RotateRootResponse _ = control.rotateRoot(request);
        assertThat(root().getCertificate()).isEqualTo(request.getRootCertificate());
        assertThatThrownBy(() -> control.rotateRoot(request))
                .hasMessageContaining("INVALID_ARGUMENT: root certificate: is already the cluster's root");
        assertThatThrownBy(() -> control.rotateRoot(request.toBuilder().clearRootKey().build()))
                .hasMessageContaining("INVALID_ARGUMENT: root certificate and key can't be read");
    }

    @ParameterizedTest
    @CsvSource({"3599, false", "3600, true", "7776000, true", "7776001, false", "-1, false"})
    void certificatesAreGoodForAnHourToNinetyDays(long seconds, boolean accepted) {
        SetCertificateLifetimeRequest request =
                SetCertificateLifetimeRequest.newBuilder().setLifetime(Durations.fromSeconds(seconds)).build();
        if (accepted) {
            SetCertificateLifetimeResponse _ = control.setCertificateLifetime(request);
            assertThat(state.current().cluster().orElseThrow().getCertificateLifetime())
                    .isEqualTo(request.getLifetime());
        } else {
            assertThatThrownBy(() -> control.setCertificateLifetime(request))
                    .hasMessageContaining("certificate lifetime: must be from 1h to 2160h (90 days)");
        }
    }
}
