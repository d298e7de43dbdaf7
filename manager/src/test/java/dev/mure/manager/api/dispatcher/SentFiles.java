package dev.mure.manager.api.dispatcher;

import com.google.protobuf.ByteString;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Task;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Tracks the secrets and configs that an agent has received over its sessions, for tests in other packages. */
public final class SentFiles {

    private final Map<String, ByteString> contentById = new HashMap<>();
    private NodeFiles session = new NodeFiles();

    /** Starts a new session, in which all needed files are sent again. */
    public void startSession() {
        session = new NodeFiles();
        contentById.clear();
    }

    /** Applies the file changes that the agent receives for the given state and tasks. */
    public void receive(ClusterState state, Collection<Task> tasks) {
        session.changes(state, tasks).forEach(file -> {
            if (file.getData().isEmpty()) {
                contentById.remove(file.getId());
            } else {
                contentById.put(file.getId(), file.getData());
            }
        });
    }

    /** Returns the ids of the file versions that the agent holds. */
    public Set<String> ids() {
        return contentById.keySet();
    }

    /** Returns the agent's copy of a file version, if it has one. */
    public Optional<ByteString> content(String id) {
        return Optional.ofNullable(contentById.get(id));
    }
}
