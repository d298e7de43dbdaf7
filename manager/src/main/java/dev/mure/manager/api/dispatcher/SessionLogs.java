package dev.mure.manager.api.dispatcher;

import dev.mure.manager.planning.KeptLogs;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Heartbeat;
import dev.mure.v1.ServiceIds;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Finds the removed services of which a session's agent still has saved logs. Not thread-safe. */
final class SessionLogs {

    private final Set<String> serviceIds = new HashSet<>();
    private long checkedIndex = -1;

    /** Returns the services whose logs the agent has yet to be told to delete. */
    Optional<ServiceIds> takeObsolete(Heartbeat heartbeat, ClusterState state) {
        if (heartbeat.hasSavedLogs()) {
            serviceIds.clear();
            serviceIds.addAll(heartbeat.getSavedLogs().getIdsList());
        } else if (state.index() == checkedIndex) {
            return Optional.empty();
        }
        checkedIndex = state.index();
        List<String> obsolete = serviceIds.stream().filter(id -> !KeptLogs.areKept(state, id)).toList();
        obsolete.forEach(serviceIds::remove);
        return obsolete.isEmpty() ? Optional.empty() : Optional.of(ServiceIds.newBuilder().addAllIds(obsolete).build());
    }
}
