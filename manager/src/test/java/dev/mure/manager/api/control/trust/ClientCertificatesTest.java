package dev.mure.manager.api.control.trust;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.Duration;
import com.google.protobuf.util.Durations;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.api.common.TestOperator;
import dev.mure.manager.api.common.TestTrust;
import dev.mure.manager.planning.access.DeployCertificates;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.ClientCertificate;
import dev.mure.v1.Cluster;
import dev.mure.v1.IssueClientCertificateRequest;
import dev.mure.v1.Mutation;
import dev.mure.v1.OperatorRole;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests the issuing, recording, renewal and revocation of client certificates. */
class ClientCertificatesTest {

    private static final String CLUSTER = "0cluster00000000000000000";
    private static final Instant NOW = Instant.parse("2030-01-01T00:00:00Z");
    private static final Caller ALICE = new Caller(Caller.Kind.OPERATOR, "", "alice");
    private static final long DAY_MILLIS = java.time.Duration.ofDays(1).toMillis();

    private final TestTrust trust = new TestTrust(CLUSTER);
    private final FakeState state = new FakeState();

    @BeforeEach
    void createCluster() {
        state.apply(Mutation.newBuilder()
                .setPutCluster(Cluster.newBuilder().setId(CLUSTER).setTrust(trust.toClusterTrust()))
                .build());
    }

    private static IssueClientCertificateRequest.Builder bob() {
        return IssueClientCertificateRequest.newBuilder().setName("bob")
                .setRole(OperatorRole.OPERATOR_ROLE_READ_ONLY)
                .setValid(Durations.fromDays(1));
    }

    private <R> R decide(Decision<R> decision, long nowMillis) throws RejectedException {
        DecisionResult<R> result = decision.decide(state.current(), nowMillis);
        if (!result.mutations().isEmpty()) {
            state.apply(result.mutations().toArray(Mutation[]::new));
        }
        return result.response();
    }

    private IssueClientCertificate.Granted issue(IssueClientCertificateRequest.Builder request, String key,
            long nowMillis) throws RejectedException {
        return decide(new IssueClientCertificate(request.build(), ByteString.copyFromUtf8(key), ALICE,
                NOW.plusMillis(nowMillis)), nowMillis);
    }

    private List<ClientCertificate> recorded() {
        return state.current().cluster().orElseThrow().getClientCertificatesList();
    }

    @Test
    void recordsHolderIssuerAndExpiry() throws Exception {
        IssueClientCertificate.Granted granted = issue(bob(), "key of bob", 0);
        assertThat(granted.holder()).isEqualTo(new dev.mure.trust.OperatorIdentity("bob",
                dev.mure.trust.OperatorRole.READ_ONLY, CLUSTER));
        assertThat(granted.validity()).isEqualTo(java.time.Duration.ofDays(1));
        assertThat(recorded()).singleElement().satisfies(certificate -> {
            assertThat(certificate.getName()).isEqualTo("bob");
            assertThat(certificate.getRole()).isEqualTo(OperatorRole.OPERATOR_ROLE_READ_ONLY);
            assertThat(certificate.getGivenBy()).isEqualTo("alice");
            assertThat(certificate.getNotAfter().getSeconds()).isEqualTo(NOW.plusMillis(DAY_MILLIS).getEpochSecond());
        });
    }

    @Test
    void aRetryGetsTheRemainingValidity() throws Exception {
        issue(bob(), "key of bob", 0);
        assertThat(issue(bob(), "key of bob", DAY_MILLIS / 4).validity()).isEqualTo(java.time.Duration.ofHours(18));
        assertThat(recorded()).hasSize(1);
        assertThatThrownBy(() -> issue(bob().setRole(OperatorRole.OPERATOR_ROLE_ADMIN), "key of bob", 0))
                .isInstanceOf(RejectedException.class).hasMessageContaining("already has a certificate");
    }

    @Test
    void prunesExpiredCertificates() throws Exception {
        issue(bob(), "key 1", 0);
        issue(bob(), "key 2", DAY_MILLIS);
        assertThat(recorded()).hasSize(2);
        issue(bob(), "key 3", 2 * DAY_MILLIS);
        assertThat(recorded()).extracting(certificate -> certificate.getKeyDigest().toStringUtf8())
                .containsExactly("key 2", "key 3");
    }

    @Test
    void limitsTheNumberOfCertificates() {
        Cluster cluster = state.current().cluster().orElseThrow();
        state.apply(Mutation.newBuilder()
                .setPutCluster(cluster.toBuilder()
                        .addAllClientCertificates(IntStream.range(0, IssueClientCertificate.MAX_CERTIFICATES)
                                .mapToObj(i -> ClientCertificate.newBuilder()
                                        .setKeyDigest(ByteString.copyFromUtf8("key" + i))
                                        .setForgetClockMillis(DAY_MILLIS)
                                        .build())
                                .toList()))
                .build());
        assertThatThrownBy(() -> issue(bob(), "one more", 0)).isInstanceOf(RejectedException.class)
                .hasMessageStartingWith("there are 1000 client certificates already");
    }

    static Stream<Arguments> invalidRequests() {
        Duration tooShort = Durations.fromMinutes(59);
        Duration tooLong = Durations.fromDays(401);
        String boundsMessage = "valid: must be from 1h to 9600h (400 days)";
        return Stream.of(Arguments.of(bob().setName(""), "name \"\": must have 1 to 64 of the characters"),
                Arguments.of(bob().setName("a,OU=mure-manager"), "name \"a,OU=mure-manager\": must have"),
                Arguments.of(bob().setName("x".repeat(65)), "name \"xxx"),
                Arguments.of(bob().clearRole(), "role: must be ADMIN, READ_ONLY or DEPLOY"),
                Arguments.of(bob().setRoleValue(99), "role: must be ADMIN, READ_ONLY or DEPLOY"),
                Arguments.of(bob().setValid(tooShort), boundsMessage),
                Arguments.of(bob().setValid(tooLong), boundsMessage),
                Arguments.of(bob().setValid(Durations.fromSeconds(-1)), boundsMessage),
                Arguments.of(bob().setValid(Duration.newBuilder().setSeconds(Long.MAX_VALUE)),
                        "valid: invalid duration"));
    }

    @ParameterizedTest
    @MethodSource("invalidRequests")
    void rejectsAnInvalidRequest(IssueClientCertificateRequest.Builder request, String message) {
        assertThatThrownBy(() -> issue(request, "key", 0)).isInstanceOf(RejectedException.class)
                .hasMessageStartingWith(message);
        assertThat(recorded()).isEmpty();
    }

    @Test
    void revokesByUniqueIdPrefix() throws Exception {
        issue(bob(), "ab", 0);
        issue(bob().setName("carol"), "ac", 0);
        assertThatThrownBy(() -> decide(new RevokeClientCertificate("61"), 0)).isInstanceOf(RejectedException.class)
                .hasMessageEndingWith("is ambiguous: 2 ids have that prefix");
        assertThatThrownBy(() -> decide(new RevokeClientCertificate("62"), 0)).isInstanceOf(RejectedException.class)
                .hasMessageContaining("not found");
        assertThatThrownBy(() -> decide(new RevokeClientCertificate(""), 0)).isInstanceOf(RejectedException.class);
        assertThat(decide(new RevokeClientCertificate("6163"), 0).getName()).isEqualTo("carol");
        assertThat(recorded()).extracting(ClientCertificate::getRevoked).containsExactly(false, true);
        long index = state.current().index();
        assertThat(decide(new RevokeClientCertificate("6163"), 0).getIndex()).isEqualTo(index);
        // The revocation is permanent: no new certificate is issued for the same key.
        assertThatThrownBy(() -> issue(bob().setName("carol"), "ac", 0)).isInstanceOf(RejectedException.class);
    }

    private IssueClientCertificate.Granted renew(String key, String reader, long nowMillis) throws RejectedException {
        return decide(new RenewClientCertificate(ByteString.copyFromUtf8(key),
                new Caller(Caller.Kind.READER, "", reader), NOW.plusMillis(nowMillis)), nowMillis);
    }

    @Test
    void renewsAfterAThirdOfTheLifetime() throws Exception {
        IssueClientCertificate.Granted first = issue(bob().setRenewable(true), "key", 0);

        assertThat(renew("key", "bob", DAY_MILLIS / 4).validity()).hasHours(18);
        assertThat(state.current().index()).isEqualTo(first.index());

        IssueClientCertificate.Granted second = renew("key", "bob", DAY_MILLIS / 3);
        assertThat(second.validity()).hasDays(1);
        assertThat(second.holder()).isEqualTo(first.holder());
        assertThat(renew("key", "bob", DAY_MILLIS / 3).index()).isEqualTo(second.index());
        assertThat(recorded()).hasSize(1);
    }

    @Test
    void retainsARevocationUntilTheLastRenewalExpires() throws Exception {
        issue(bob().setRenewable(true), "a", 0);
        renew("a", "bob", DAY_MILLIS - 1);
        decide(new RevokeClientCertificate("61"), DAY_MILLIS);

        issue(bob(), "b", 2 * DAY_MILLIS - 2);

        assertThatThrownBy(() -> renew("a", "bob", 2 * DAY_MILLIS - 2)).hasMessageContaining("61 was revoked");
    }

    @Test
    void renewsOnlyTheCallersOwnValidRenewableCertificate() throws Exception {
        issue(bob().setRenewable(true), "good", 0);
        issue(bob(), "plain", 0);
        issue(bob().setRenewable(true).setRole(OperatorRole.OPERATOR_ROLE_ADMIN), "admin", 0);

        assertThatThrownBy(() -> renew("plain", "bob", 0)).hasMessageContaining("is not renewable");
        assertThatThrownBy(() -> renew("unknown", "bob", 0)).hasMessageContaining("is not known");
        assertThatThrownBy(() -> renew("admin", "bob", 0)).hasMessageContaining("belongs to another client");
        assertThatThrownBy(() -> renew("good", "carol", 0)).hasMessageContaining("belongs to another client");
        assertThatThrownBy(() -> renew("good", "bob", DAY_MILLIS)).hasMessageContaining("has expired");

        Cluster.Builder rotating = state.current().cluster().orElseThrow().toBuilder();
        rotating.getClientCertificatesBuilder(0).setOutgoing(true);
        state.apply(Mutation.newBuilder().setPutCluster(rotating).build());
        assertThatThrownBy(() -> renew("good", "bob", 0)).hasMessageContaining("root that is being rotated");
    }

    /** A certificate that is missing from the state is accepted, because this manager's state may be stale. */
    @Test
    void recognizesARevokedCertificateByItsKey() throws Exception {
        TestOperator dave = trust.operator("dave", dev.mure.trust.OperatorRole.ADMIN);
        ByteString digest = ByteString.copyFrom(
                dev.mure.trust.Certificates.sha256(dave.certificate().getPublicKey().getEncoded()));
        assertThat(ClientCertificates.isRevoked(state.current(), digest)).isFalse();
        decide(new IssueClientCertificate(bob().setName("dave").build(), digest, ALICE, NOW), 0);
        assertThat(ClientCertificates.isRevoked(state.current(), digest)).isFalse();
        decide(new RevokeClientCertificate(DeployCertificates.id(digest)), 0);
        assertThat(ClientCertificates.isRevoked(state.current(), digest)).isTrue();
    }
}
