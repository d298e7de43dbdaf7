package dev.mure.manager.replication.raft.random;

import java.util.Collection;
import java.util.Set;
import java.util.TreeSet;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.util.ProtoUtils;

/**
 * The voters of a configuration, by id.
 *
 * @param previous the old voters during joint consensus; otherwise empty
 */
record VoterSet(Set<String> current, Set<String> previous) {

    static VoterSet of(LogEntryProto entry) {
        RaftConfigurationProto configuration = entry.getConfigurationEntry();
        return new VoterSet(ids(ProtoUtils.toRaftPeers(configuration.getPeersList())),
                ids(ProtoUtils.toRaftPeers(configuration.getOldPeersList())));
    }

    static VoterSet of(RaftConfiguration configuration) {
        return new VoterSet(ids(configuration.getCurrentPeers()), ids(configuration.getPreviousPeers()));
    }

    private static Set<String> ids(Collection<RaftPeer> peers) {
        Set<String> ids = new TreeSet<>();
        for (RaftPeer peer : peers) {
            ids.add(peer.getId().toString());
        }
        return ids;
    }

    @Override
    public String toString() {
        return previous.isEmpty() ? current.toString() : previous + " to " + current;
    }
}
