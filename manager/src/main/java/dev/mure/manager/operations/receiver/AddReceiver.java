package dev.mure.manager.operations.receiver;

import dev.mure.manager.operations.NextState;
import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.planning.notifications.NotificationPlanner;
import dev.mure.manager.planning.notifications.NotificationQueue;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.AddReceiverRequest;
import dev.mure.v1.AddReceiverResponse;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NotificationLedger;
import dev.mure.v1.Receiver;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Adds or replaces a receiver. No rejection quotes the URL, or an invalid name, which may be a misplaced URL. */
public record AddReceiver(AddReceiverRequest request) implements Decision<AddReceiverResponse> {
    private static final int MAX_RECEIVERS = 20;
    private static final int MAX_URL_LENGTH = 2048;

    @Override
    public DecisionResult<AddReceiverResponse> decide(ClusterState pending, long nowMillis) throws RejectedException {
        validate();
        Optional<NamedObject> existing = NotificationQueue.receiver(pending, request.getName());
        if (existing.isPresent() && !request.getReplace()) {
            throw new RejectedException(RejectedException.Kind.ALREADY_EXISTS,
                    "receiver " + request.getName() + " already exists: use --replace to change it");
        }
        if (existing.isEmpty() && NotificationQueue.receivers(pending).size() >= MAX_RECEIVERS) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                    "a cluster has at most " + MAX_RECEIVERS + " receivers: remove one with 'mure notify rm'");
        }
        Receiver.Builder receiver = Receiver.newBuilder().setFormat(request.getFormat()).setUrl(request.getUrl())
                .setIncludeOutput(request.getIncludeOutput());
        List<Mutation> mutations = new ArrayList<>();
        Optional<NotificationLedger> ledger = NotificationQueue.ledger(pending);
        Optional<Receiver> predecessor =
                existing.map(NamedObject::getReceiver).filter(old -> !NotificationQueue.isHeartbeat(old));
        if (request.getFormat() == Receiver.Format.HEARTBEAT) {
            mutations.addAll(RemoveReceiver.removeQueueIfLast(pending, request.getName()));
        } else if (predecessor.isPresent()) {
            receiver.setSequence(predecessor.get().getSequence()).setDropped(predecessor.get().getDropped());
        } else if (ledger.isPresent()) {
            receiver.setSequence(ledger.get().getSequence());
        } else {
            mutations.add(NotificationQueue.putLedger(NotificationPlanner.newLedger(pending)));
        }
        mutations.add(NotificationQueue.putReceiver(request.getName(), receiver.build()));
        return new DecisionResult<>(mutations, Optional.empty(),
                AddReceiverResponse.newBuilder().setIndex(NextState.index(pending, mutations)).build());
    }

    private void validate() throws RejectedException {
        ReceiverLookup.requireValidName(request.getName());
        RequestChecks.require(request.getFormat() != Receiver.Format.UNRECOGNIZED,
                "format: use json, slack, ntfy or heartbeat");
        RequestChecks.require(!request.getIncludeOutput() || request.getFormat() != Receiver.Format.HEARTBEAT,
                "include-output: a heartbeat has no content");
        RequestChecks.require(request.getUrl().length() <= MAX_URL_LENGTH,
                "the URL is longer than " + MAX_URL_LENGTH + " characters");
        URI url = parse(request.getUrl()).orElseThrow(() -> new RejectedException(RejectedException.Kind.INVALID,
                "the URL is invalid: expected http[s]://[USER:PASSWORD@]HOST[:PORT]/PATH in one line, with special"
                        + " characters percent-encoded"));
        RequestChecks.require(request.getFormat() != Receiver.Format.NTFY || url.getPath().length() > 1,
                "the URL has no topic: for ntfy, use https://HOST/TOPIC");
    }

    private static Optional<URI> parse(String text) {
        try {
            URI url = new URI(text);
            boolean http = "http".equals(url.getScheme()) || "https".equals(url.getScheme());
            return http && url.getHost() != null && url.getPort() != 0 && url.getPort() <= 0xFFFF
                    ? Optional.of(url)
                    : Optional.empty();
        } catch (URISyntaxException e) {
            return Optional.empty();
        }
    }

    /** Omits the URL. */
    @Override
    public String toString() {
        return "AddReceiver";
    }
}
