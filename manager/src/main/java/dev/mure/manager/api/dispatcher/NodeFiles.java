package dev.mure.manager.api.dispatcher;

import com.google.protobuf.ByteString;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.FileContent;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Revision;
import dev.mure.v1.Task;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Tracks the secrets and configs that one session has sent. A node receives each file that its desired tasks need once,
 * and is notified when it no longer needs a file. Not thread-safe.
 */
final class NodeFiles {

    private Set<String> sent = new HashSet<>();

    /** Returns the file additions and removals to send before these tasks. */
    List<FileContent> changes(ClusterState state, Collection<Task> tasks) {
        TreeMap<String, ByteString> needed = new TreeMap<>();
        for (Task task : tasks) {
            if (TaskStates.isDesired(task) && !TaskStates.isTerminal(task)) {
                references(state, task)
                        .forEach(reference -> reference.in(state)
                                .ifPresent(file -> needed.put(file.getId(), dataOf(file))));
            }
        }
        List<FileContent> changes = new ArrayList<>();
        needed.forEach((id, data) -> {
            if (!sent.contains(id)) {
                changes.add(FileContent.newBuilder().setId(id).setData(data).build());
            }
        });
        sent.stream().filter(id -> !needed.containsKey(id)).sorted()
                .forEach(id -> changes.add(FileContent.newBuilder().setId(id).build()));
        sent = new HashSet<>(needed.keySet());
        return changes;
    }

    /** True if the node holds no files. */
    boolean isEmpty() {
        return sent.isEmpty();
    }

    static boolean hasAny(ClusterState state, Task task) {
        return references(state, task).findAny().isPresent();
    }

    private static Stream<FileReference> references(ClusterState state, Task task) {
        return state.revision(task.getServiceId(), task.getRevision()).map(Revision::getTask).stream()
                .flatMap(FileReference::in);
    }

    private static ByteString dataOf(NamedObject file) {
        return file.hasSecret() ? file.getSecret().getData() : file.getConfig().getData();
    }
}
