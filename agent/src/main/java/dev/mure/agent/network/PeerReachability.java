package dev.mure.agent.network;

import dev.mure.agent.network.WireGuardDump.Counters;
import dev.mure.v1.MeshNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Detects unreachable peers from successive samples of WireGuard's counters. Has no I/O and no clock. */
final class PeerReachability {

    /** WireGuard's keys expire after 180 s, and on an idle link only the next keep-alive renews them. */
    private static final Duration MAX_HANDSHAKE_AGE = Duration.ofSeconds(180 + MeshLink.KEEPALIVE_SECONDS);
    /**
     * Four handshake attempts. A peer acknowledges data and handshakes within 10 s. It does not acknowledge
     * keep-alives, but those add up to less than half of this between two handshakes.
     */
    private static final long MAX_UNACKNOWLEDGED_BYTES = 4 * 148;
    /** Lets a peer apply a new key or address, and WireGuard retry a lost handshake. */
    private static final Duration GRACE_PERIOD = Duration.ofSeconds(20);

    /** Keyed by the whole message, so that a peer with a new key or address gets a new grace period. */
    private Map<MeshNode, PeerHistory> histories = Map.of();

    /**
     * Records a sample, and returns the ids of the nodes that are unreachable.
     *
     * @param nodes the ready nodes; one that was absent from the last call gets a new grace period
     */
    List<String> update(List<MeshNode> nodes, WireGuardDump dump, long nowNanos) {
        Map<MeshNode, PeerHistory> current = new HashMap<>();
        List<String> unreachable = new ArrayList<>();
        for (MeshNode node : nodes) {
            WireGuardDump.PeerState peer = dump.peers().get(publicKeyOf(node));
            if (peer == null) {
                continue;
            }
            Counters counters = peer.counters();
            PeerHistory history = histories.getOrDefault(node, new PeerHistory(counters, nowNanos));
            history.update(counters, nowNanos);
            current.put(node, history);
            if (history.isUnreachable(nowNanos)) {
                unreachable.add(node.getNodeId());
            }
        }
        histories = current;
        return unreachable;
    }

    /**
     * Returns the public keys of the unreachable peers whose session has expired, each at most once per lifetime of a
     * session. WireGuard refuses a handshake that is older than the last one, so after a peer's clock was set back, only
     * removing and adding the peer revives the link.
     */
    List<String> takeDeadPeers(long nowNanos) {
        List<String> dead = new ArrayList<>();
        histories.forEach((node, history) -> {
            if (history.isUnreachable(nowNanos) && nowNanos - history.handshakeNanos > MAX_HANDSHAKE_AGE.toNanos()) {
                history.handshakeNanos = nowNanos;
                dead.add(publicKeyOf(node));
            }
        });
        return dead;
    }

    private static String publicKeyOf(MeshNode node) {
        return Base64.getEncoder().encodeToString(node.getPublicKey().toByteArray());
    }

    private static final class PeerHistory {

        /** The sample in which the last packet from the peer was noticed. */
        private Counters atLastReceipt;
        private long handshakeNanos;
        private boolean suspect;
        private long graceStartNanos;

        PeerHistory(Counters first, long nowNanos) {
            atLastReceipt = first;
            handshakeNanos = nowNanos;
        }

        boolean isUnreachable(long nowNanos) {
            return nowNanos - graceStartNanos >= GRACE_PERIOD.toNanos();
        }

        void update(Counters counters, long nowNanos) {
            boolean newHandshake = counters.handshake() != atLastReceipt.handshake();
            if (newHandshake) {
                handshakeNanos = nowNanos;
            }
            if (newHandshake || counters.received() != atLastReceipt.received()) {
                atLastReceipt = counters;
            }
            boolean wasSuspect = suspect;
            suspect = counters.handshake() == 0 || nowNanos - handshakeNanos > MAX_HANDSHAKE_AGE.toNanos()
                    || counters.sent() - atLastReceipt.sent() >= MAX_UNACKNOWLEDGED_BYTES;
            if (!suspect || !wasSuspect) {
                graceStartNanos = nowNanos;
            }
        }
    }
}
