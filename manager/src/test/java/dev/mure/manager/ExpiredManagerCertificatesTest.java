package dev.mure.manager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.features.FeatureLevel;
import dev.mure.features.MureVersion;
import dev.mure.lab.FreePorts;
import dev.mure.manager.api.forwarding.ManagerChannels;
import dev.mure.manager.lifecycle.cluster.KnownPeers;
import dev.mure.manager.lifecycle.join.JoinableCluster;
import dev.mure.manager.lifecycle.join.ManagerEnrolment;
import dev.mure.manager.lifecycle.join.NewCluster;
import dev.mure.manager.lifecycle.start.ManagerOptions;
import dev.mure.manager.lifecycle.unlock.StoredKeys;
import dev.mure.manager.replication.encryption.DataKeys;
import dev.mure.manager.replication.raft.RaftBootstrap;
import dev.mure.manager.replication.raft.RaftMember;
import dev.mure.manager.replication.raft.disk.RaftSettings;
import dev.mure.manager.replication.raft.workarounds.PeerTls;
import dev.mure.node.DataDirectory;
import dev.mure.node.RandomId;
import dev.mure.trust.CertificateAuthority;
import dev.mure.trust.CredentialFile;
import dev.mure.trust.Credentials;
import dev.mure.trust.JoinToken;
import dev.mure.trust.NodeRole;
import dev.mure.trust.NodeTls;
import dev.mure.trust.grpc.GrpcTls;
import dev.mure.trust.grpc.JoinRequest;
import dev.mure.v1.AdmitManagerRequest;
import dev.mure.v1.ClusterTrust;
import dev.mure.v1.DescribeClusterResponse;
import dev.mure.v1.ManagerRole;
import dev.mure.v1.Node;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Restarts three managers after all their certificates have expired. */
@Tag("long")
@Tag("security")
class ExpiredManagerCertificatesTest {

    private static final String LOOPBACK = "127.0.0.1";
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final SecureRandom random = new SecureRandom();
    private final List<Member> members = new ArrayList<>();
    @TempDir
    private Path dir;

    /** The components of a manager that exist only while it runs. */
    private record Instance(NodeTls tls, RaftMember raft, ManagerServer manager) {}

    /** An in-process manager that can be restarted. */
    private final class Member {

        private final DataDirectory directory;
        private final String nodeId;
        private final ManagerOptions options;
        private Instance instance;

        Member(String name) throws Exception {
            directory = DataDirectory.open(dir.resolve(name));
            nodeId = directory.nodeId(random);
            options = new ManagerOptions(directory.path(), name, Optional.empty(), LOOPBACK, FreePorts.next(),
                    FreePorts.next(),
                    Optional.empty(), List.of(), Optional.empty(), Optional.empty(), 150, 10_000, false, false,
                    List.of(),
                    Optional.empty(), false, Optional.empty(), Node.Availability.AVAILABILITY_UNSPECIFIED);
            if (members.isEmpty()) {
                String clusterId = RandomId.next(random);
                ManagerEnrolment.Enrolled bootstrapped =
                        new NewCluster(directory, name, false, random).bootstrap(clusterId, nodeId, Instant.now());
                instance = launch(bootstrapped.credentials(), bootstrapped.keys(),
                        (peers, _) -> RaftBootstrap.initialise(settings(), peers, bootstrapped.keys(), clusterId,
                                nodeId));
            } else {
                Credentials credentials = new JoinRequest(directory, nodeId, name, Optional.of(NodeRole.MANAGER),
                        token(), List.of(members.getFirst().options.grpcAddress())).join(TIMEOUT).credentials();
                DataKeys keys = keys(credentials);
                instance = launch(credentials, keys, (peers, channels) -> {
                    DescribeClusterResponse cluster = new JoinableCluster(channels,
                            List.of(members.getFirst().options.grpcAddress())).describe(TIMEOUT);
                    return RaftBootstrap.join(settings(), peers, keys, cluster.getClusterId(),
                            UUID.fromString(cluster.getRaftGroupId()), nodeId);
                });
            }
            members.add(this);
        }

        private interface RaftStarter {
            RaftMember start(PeerTls peers, ManagerChannels channels) throws Exception;
        }

        /** Assembles and starts the manager as {@link ManagerProcess} does. */
        private Instance launch(Credentials credentials, DataKeys keys, RaftStarter starter) throws Exception {
            NodeTls tls = new NodeTls(credentials);
            ManagerChannels channels = new ManagerChannels(GrpcTls.client(tls), System::nanoTime);
            KnownPeers knownPeers = new KnownPeers();
            RaftMember raft =
                    starter.start(
                            new PeerTls(tls.keyManager(),
                                    tls.trustManager(Set.of(NodeRole.MANAGER), knownPeers::isManager),
                                    knownPeers::isRemoved),
                            channels);
            knownPeers.follow(raft.feed());
            ManagerServer manager =
                    new ManagerServer(options, directory, tls, keys, raft, channels, this::otherAddresses, random);
            manager.start();
            if (!raft.isVoter(raft.peerId()) || members.isEmpty()) {
                new JoinableCluster(channels, List.of(members.isEmpty()
                        ? options.grpcAddress()
                        : members.getFirst().options.grpcAddress()))
                        .admit(admitRequest(raft), keys, TIMEOUT, raft.fatalError());
            }
            return new Instance(tls, raft, manager);
        }

        void restart() throws Exception {
            Credentials credentials = new CredentialFile(directory).read().orElseThrow();
            DataKeys keys = keys(credentials);
            instance = launch(credentials, keys, (peers, _) -> RaftBootstrap.restart(settings(), peers, keys));
        }

        /** Replaces the certificate with one for the same key, issued at the given time. */
        void reissueCertificate(Instant issued) throws Exception {
            CredentialFile file = new CredentialFile(directory);
            Credentials current = file.read().orElseThrow();
            file.write(Credentials.of(current.key(),
                    authority().issue(current.certificate().getPublicKey(), current.identity(), random, issued),
                    current.root()));
        }

        private List<String> otherAddresses() {
            return members.stream().filter(other -> other != this).map(other -> other.options.grpcAddress()).toList();
        }

        private DataKeys keys(Credentials credentials) throws Exception {
            return new StoredKeys(directory, random).open(credentials.identity().clusterId(), Optional.empty());
        }

        /** Uses a long election timeout, for hosts whose cores are all busy. */
        private RaftSettings settings() {
            return RaftSettings.of(directory.path(), LOOPBACK, options.raftPort(), options.raftAddress())
                    .withElectionTimeout(Duration.ofSeconds(1), Duration.ofSeconds(2));
        }

        private AdmitManagerRequest admitRequest(RaftMember raft) {
            return AdmitManagerRequest.newBuilder()
                    .setClusterId(raft.identity().clusterId())
                    .setNodeId(nodeId)
                    .setNodeName(options.name())
                    .setRole(ManagerRole.newBuilder()
                            .setRaftPeerId(raft.peerId())
                            .setRaftAddress(options.raftAddress())
                            .setGrpcAddress(options.grpcAddress())
                            .setMureVersion(MureVersion.CURRENT)
                            .setFeatureLevel(FeatureLevel.CURRENT))
                    .build();
        }
    }

    private ClusterTrust trust() {
        return members.getFirst().instance.raft().feed().current().cluster().orElseThrow().getTrust();
    }

    private CertificateAuthority authority() throws Exception {
        return CertificateAuthority.parse(trust().getRootCertificate().toByteArray(),
                trust().getRootKey().toByteArray());
    }

    private JoinToken token() throws Exception {
        return JoinToken.of(authority().root(), trust().getManagerSecret());
    }

    @AfterEach
    void stop() throws Exception {
        for (Member member : members) {
            member.instance.manager().stop();
        }
    }

    @Test
    void managersAuthenticateEachOtherByKeyAndRenewTheirCertificates() throws Exception {
        for (String name : List.of("m1", "m2", "m3")) {
            Member _ = new Member(name);
        }
        await("all nodes have reported the root of their certificates").atMost(TIMEOUT)
                .until(() -> members.stream()
                        .allMatch(member -> member.instance.raft().feed().current().nodes().stream()
                                .filter(node -> !node.getEnrolment().getRootDigest().isEmpty()).count() == 3));
        stop();
        Instant longAgo = Instant.now().minus(CertificateAuthority.NODE_LIFETIME).minusSeconds(10);
        for (Member member : members) {
            member.reissueCertificate(longAgo);
        }
        for (Member member : members) {
            member.restart();
        }
        await("new certificates").atMost(TIMEOUT).until(
                () -> members.stream()
                        .allMatch(member -> member.instance.tls().credentials().isValidAt(Instant.now())));
        assertThat(members).allSatisfy(
                member -> assertThat(new CredentialFile(member.directory).read())
                        .contains(member.instance.tls().credentials()));
    }
}
