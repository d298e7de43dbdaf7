package dev.mure.manager.state.store;

import dev.mure.v1.RequestRecord;
import java.util.Optional;
import org.pcollections.TreePMap;

/**
 * The retained responses to client requests, for deduplicating retries. Immutable: every change returns a new table.
 *
 * @param byIndex by the state index at which each request was applied, oldest first
 * @param horizon the state index of the newest evicted request; 0 if none was evicted
 */
record RequestTable(TreePMap<String, RequestRecord> byId, TreePMap<Long, RequestRecord> byIndex, long horizon) {

    static RequestTable emptyWithHorizon(long horizon) {
        return new RequestTable(TreePMap.empty(), TreePMap.empty(), horizon);
    }

    Optional<RequestRecord> find(String id) {
        return Optional.ofNullable(byId.get(id));
    }

    RequestTable plus(RequestRecord request) {
        return new RequestTable(byId.plus(request.getId(), request), byIndex.plus(request.getIndex(), request),
                horizon);
    }

    /**
     * Returns a table without the oldest requests beyond {@code maxCount}, and without requests before a time.
     *
     * @param sinceMillis in state time
     */
    RequestTable pruned(int maxCount, long sinceMillis) {
        RequestTable retained = this;
        while (!retained.byIndex.isEmpty()) {
            RequestRecord oldest = retained.byIndex.firstEntry().getValue();
            if (retained.byId.size() <= maxCount && oldest.getClockMillis() >= sinceMillis) {
                break;
            }
            retained = new RequestTable(retained.byId.minus(oldest.getId()), retained.byIndex.minus(oldest.getIndex()),
                    oldest.getIndex());
        }
        return retained;
    }
}
