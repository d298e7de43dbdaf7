package dev.mure.manager.lifecycle.join;

import dev.mure.features.FeatureLevel;
import dev.mure.features.MureVersion;
import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.api.enrolment.DesiredMembership;
import dev.mure.manager.api.forwarding.ManagerChannels;
import dev.mure.manager.lifecycle.cluster.RaftMembership;
import dev.mure.manager.lifecycle.start.ManagerOptions;
import dev.mure.manager.lifecycle.start.StartupException;
import dev.mure.manager.replication.encryption.DataKeys;
import dev.mure.manager.replication.raft.RaftMember;
import dev.mure.manager.replication.raft.feed.Subscription;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.AdmitManagerRequest;
import dev.mure.v1.CertificateRole;
import dev.mure.v1.ManagerRole;
import dev.mure.v1.Node;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Registers a running manager with its cluster, and queries the role that the cluster has for its node.
 *
 * @param managers HOST:PORT of the managers that were known at startup
 */
public record Registration(ManagerOptions options, String nodeId, RaftMember member, DataKeys keys,
        ManagerChannels channels, List<String> managers) {

    private static final Logger log = LoggerFactory.getLogger(Registration.class);

    private static final Duration ADMISSION_TIMEOUT = Duration.ofSeconds(60);

    /** This node's role according to the other managers. */
    public enum Role {
        WORKER,
        /** Has yet to join as a manager, or to rejoin if it was demoted and promoted again before this query. */
        PROMOTED, NOT_A_MEMBER, UNKNOWN
    }

    /** Records this manager's addresses, version and heap, and gets it admitted if it is new. Blocks until that is applied. */
    public void register() throws StartupException, InterruptedException {
        AdmitManagerRequest request = AdmitManagerRequest.newBuilder()
                .setClusterId(member.identity().clusterId())
                .setNodeId(nodeId)
                .setNodeName(options.name())
                .setRole(ManagerRole.newBuilder()
                        .setRaftPeerId(member.peerId())
                        .setRaftAddress(options.raftAddress())
                        .setGrpcAddress(options.grpcAddress())
                        .setMureVersion(MureVersion.CURRENT)
                        .setFeatureLevel(FeatureLevel.CURRENT)
                        .setMaxHeapBytes(Runtime.getRuntime().maxMemory()))
                .build();
        // The replayed state may show that no leader is needed, which a diverged manager never gets.
        member.histories().awaitReplay();
        // The others may know only a position from the middle of the replay.
        member.histories().announce();
        // A sole voter always calls itself at its advertised address, because the host may no longer have that address.
        if (isVoter() && member.voters().size() > 1 && isRegisteredWithAnyHeap(request)) {
            Thread.ofVirtual().name("reregistration").start(() -> admitOnceOutdated(request));
        } else {
            admit(request);
        }
    }

    /** The heap may differ after any reboot, and is no reason to wait for a leader. */
    private boolean isRegisteredWithAnyHeap(AdmitManagerRequest request) {
        ClusterState state = member.feed().current();
        long heap = state.node(nodeId).map(node -> node.getManager().getMaxHeapBytes()).orElse(0L);
        return RaftMembership.isRegistered(state,
                request.toBuilder().setRole(request.getRole().toBuilder().setMaxHeapBytes(heap)).build());
    }

    private void admit(AdmitManagerRequest request) throws StartupException, InterruptedException {
        // A voter can find the leader itself. A non-voter tries the other managers first, because its own server would
        // wait for a leader.
        List<String> targets = new ArrayList<>(managers);
        targets.add(isVoter() ? 0 : targets.size(), options.grpcAddress());
        try {
            new JoinableCluster(channels, targets).admit(request, keys, ADMISSION_TIMEOUT, member.fatalError());
        } catch (StartupException e) {
            if (isVoter() && !member.fatalError().isDone() && !member.histories().current().conflicting().isEmpty()) {
                // It has to keep running, so that the loss can be accepted.
                log.warn("Not registered, because the managers' histories conflict: {}", e.getMessage());
                return;
            }
            if (isVoter() && member.voters().size() == 1) {
                throw new StartupException(Statuses.message(e) + "; if this machine has another address than "
                        + options.advertise() + " now, move the manager with 'mure manager recover"
                        + " --force-new-cluster --advertise HOST'; if it is behind NAT, see 'mure help install'",
                        e.exitCode());
            }
            throw e;
        }
    }

    /**
     * Registers again if the state later shows a different registration. The local state at startup may lack what the
     * manager's previous start registered: another version, port or heap.
     */
    private void admitOnceOutdated(AdmitManagerRequest request) {
        try (Subscription changes =
                member.feed().subscribe("own listing", delta -> delta.restored() || delta.nodes().contains(nodeId))) {
            var _ = member.fatalError().thenRun(changes::close);
            while (!isOutdated(request.getRole())) {
                if (changes.take().isEmpty()) {
                    return;
                }
            }
            admit(request);
        } catch (StartupException e) {
            log.warn("Re-registration failed; the cluster keeps this manager's previous details until its next"
                    + " start: {}", e.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** A member that is not registered at all was demoted or removed, and must not request readmission. */
    private boolean isOutdated(ManagerRole current) {
        return member.feed().current().node(nodeId).map(Node::getManager)
                .filter(role -> role.getRaftPeerId().equals(current.getRaftPeerId()) && !role.equals(current))
                .isPresent();
    }

    private boolean isVoter() {
        return member.isVoter(member.peerId());
    }

    /** Calls the other managers; the role is unknown if none responds, or while the node is leaving. */
    public Role queryRole() {
        return queryRole(channels, otherManagers());
    }

    public static Role queryRole(ManagerChannels channels, List<String> managers) {
        try {
            var response = StandbyManager.queryMembership(channels, managers);
            if (response.isEmpty() || response.get().getDesired().getLeaving()) {
                return Role.UNKNOWN;
            }
            if (response.get().getDesired().getRole() == CertificateRole.CERTIFICATE_ROLE_WORKER) {
                return Role.WORKER;
            }
            return response.get().getManagerAwaited() ? Role.PROMOTED : Role.UNKNOWN;
        } catch (StartupException e) {
            log.debug("Node is not a worker either: {}", e.getMessage());
            return Role.NOT_A_MEMBER;
        }
    }

    /** Returns HOST:PORT of the other known managers. */
    public List<String> otherManagers() {
        Set<String> others = new LinkedHashSet<>(DesiredMembership.managers(member.feed().current()));
        others.addAll(managers);
        others.remove(options.grpcAddress());
        return List.copyOf(others);
    }
}
