package dev.mure.manager.lifecycle.cluster;

import dev.mure.manager.api.common.FanOut;
import dev.mure.manager.replication.leader.DataKeyConfirmation;
import dev.mure.manager.replication.raft.RaftMember;
import dev.mure.manager.replication.raft.voters.Voter;
import dev.mure.v1.ManagerRole;
import dev.mure.v1.Node;
import dev.mure.v1.SampleStateRequest;
import dev.mure.v1.StateSample;
import io.grpc.StatusRuntimeException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Queries the other voters for their applied log index, which a state sample contains. Raft reports only their commit
 * index, and a follower commits an entry before it applies it. For one thread of the leader.
 */
public final class AppliedIndexQuery implements DataKeyConfirmation.Progress {

    private static final Logger log = LoggerFactory.getLogger(AppliedIndexQuery.class);

    private final RaftMember member;
    private final StateComparer.SampleSource samples;
    /** The latest responses, by Raft id. Retained because a sample costs its manager a digest of the state. */
    private final Map<String, Long> appliedIndexes = new HashMap<>();

    public AppliedIndexQuery(RaftMember member, StateComparer.SampleSource samples) {
        this.member = member;
        this.samples = samples;
    }

    @Override
    public boolean isAppliedByAll(long logIndex) throws InterruptedException {
        if (!member.voterHealth().isCommittedByAll(logIndex)) {
            return false;
        }
        appliedIndexes.put(member.peerId(), member.feed().logIndex());
        for (Optional<StateSample> response : FanOut.queryAll(votersBehind(logIndex), this::sample)) {
            response.ifPresent(sample -> appliedIndexes.put(sample.getRaftPeerId(), sample.getLogIndex()));
        }
        return votersBehind(logIndex).isEmpty();
    }

    private List<String> votersBehind(long logIndex) {
        return member.voters().stream()
                .map(Voter::peerId)
                .filter(peerId -> appliedIndexes.getOrDefault(peerId, -1L) < logIndex)
                .toList();
    }

    private Optional<StateSample> sample(String peerId) {
        Optional<ManagerRole> manager = member.feed().current().nodes().stream()
                .map(Node::getManager)
                .filter(role -> role.getRaftPeerId().equals(peerId))
                .findAny();
        try {
            return manager.map(role -> samples.request(role, SampleStateRequest.getDefaultInstance()));
        } catch (StatusRuntimeException e) {
            log.debug("Failed to query the applied index of {}: {}", peerId, e.getStatus());
            return Optional.empty();
        }
    }
}
