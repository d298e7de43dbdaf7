package dev.mure.manager.lifecycle.cluster;

import dev.mure.manager.api.forwarding.ManagerChannels;
import dev.mure.manager.replication.raft.TermProbe;
import dev.mure.manager.replication.raft.feed.StateFeed;
import dev.mure.v1.GetTermRequest;
import dev.mure.v1.GetTermResponse;
import dev.mure.v1.Node;
import dev.mure.v1.PeerGrpc;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Queries other managers for their Raft term through their gRPC servers. */
public record GrpcTermProbe(StateFeed feed, ManagerChannels channels) implements TermProbe {

    @Override
    public long termOf(String peerId, Duration timeout) throws IOException {
        return query(peerId, timeout).getTerm();
    }

    /**
     * Queries a manager for its current term, peer id and feature level.
     *
     * @throws IOException if there is no response in time
     */
    GetTermResponse query(String peerId, Duration timeout) throws IOException {
        String address = feed.current()
                .nodes()
                .stream()
                .filter(node -> node.getManager().getRaftPeerId().equals(peerId))
                .findFirst()
                .map(Node::getManager)
                .map(role -> role.getGrpcAddress())
                .orElseThrow(() -> new IOException("no address of " + peerId + " is known"));
        try {
            GetTermResponse response = PeerGrpc.newBlockingStub(channels.to(address))
                    .withDeadlineAfter(timeout.toMillis(), TimeUnit.MILLISECONDS)
                    .getTerm(GetTermRequest.getDefaultInstance());
            // Otherwise a manager that rejoined under a new peer id would also count as its former self.
            if (!response.getRaftPeerId().isEmpty() && !response.getRaftPeerId().equals(peerId)) {
                throw new IOException(address + " is " + response.getRaftPeerId() + ", not " + peerId);
            }
            return response;
        } catch (StatusRuntimeException e) {
            throw new IOException(address + " did not report its term: " + e.getStatus(), e);
        }
    }
}
