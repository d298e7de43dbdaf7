package dev.mure.manager.api.control.overview;

import com.google.protobuf.Message;
import dev.mure.manager.state.limits.MessageChunks;
import dev.mure.v1.NodeSummary;
import dev.mure.v1.ServiceSummary;
import dev.mure.v1.WatchClusterResponse;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Function;

/** Computes the messages that update a client from one overview to the next. */
final class OverviewChanges {

    private final List<WatchClusterResponse.Builder> messages =
            new ArrayList<>(List.of(WatchClusterResponse.newBuilder()));
    /** The size of the last message so far. */
    private int bytes;

    private OverviewChanges() {}

    /** Returns the difference as one or more messages. */
    static List<WatchClusterResponse> between(Overview previous, Overview next) {
        OverviewChanges changes = new OverviewChanges();
        WatchClusterResponse.Builder first = changes.messages.getFirst().setWhole(previous.equals(Overview.NONE));
        if (first.getWhole() || !next.cluster().equals(previous.cluster())) {
            first.setCluster(next.cluster());
        }
        first.addAllRemovedNodeIds(
                changes.add(previous.nodes(), next.nodes(), NodeSummary::getId,
                        WatchClusterResponse.Builder::addNodes));
        first.addAllRemovedServiceIds(changes.add(previous.services(), next.services(), ServiceSummary::getId,
                WatchClusterResponse.Builder::addServices));
        return changes.messages.stream().map(WatchClusterResponse.Builder::build).toList();
    }

    /** Adds the summaries that are new or changed, and returns the ids of the removed ones. */
    private <S extends Message> Iterable<String> add(List<S> previous, List<S> next, Function<S, String> id,
            BiConsumer<WatchClusterResponse.Builder, S> adder) {
        Map<String, S> unmatched = new LinkedHashMap<>();
        previous.forEach(summary -> unmatched.put(id.apply(summary), summary));
        for (S summary : next) {
            if (!summary.equals(unmatched.remove(id.apply(summary)))) {
                adder.accept(messageFor(summary), summary);
            }
        }
        return unmatched.keySet();
    }

    private WatchClusterResponse.Builder messageFor(Message summary) {
        if (bytes > 0 && bytes + MessageChunks.encodedSize(summary) > MessageChunks.MAX_BYTES) {
            messages.getLast().setMore(true);
            messages.add(WatchClusterResponse.newBuilder());
            bytes = 0;
        }
        bytes += MessageChunks.encodedSize(summary);
        return messages.getLast();
    }
}
