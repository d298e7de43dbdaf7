package dev.mure.manager.api.dispatcher;

import com.google.protobuf.ByteString;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Task;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The secrets and configs that an agent has, for tests of other packages: what its sessions have sent. */
public final class SentFiles {

    private final Map<String, ByteString> held = new HashMap<>();
    private NodeFiles session = new NodeFiles();

    /** Another session begins with all that is needed. */
    public void beginSession() {
        session = new NodeFiles();
        held.clear();
    }

    /** The agent hears of a state with these tasks. */
    public void hear(ClusterState state, Collection<Task> tasks) {
        session.changes(state, tasks).forEach(file -> {
            if (file.getData().isEmpty()) {
                held.remove(file.getId());
            } else {
                held.put(file.getId(), file.getData());
            }
        });
    }

    /** The versions that it has. */
    public Set<String> ids() {
        return held.keySet();
    }

    /** What the agent has of a version. */
    public Optional<ByteString> content(String id) {
        return Optional.ofNullable(held.get(id));
    }
}
