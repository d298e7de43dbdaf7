package dev.mure.manager.planning.storage.location;

import com.google.protobuf.util.Timestamps;
import dev.mure.docker.StackLabel;
import dev.mure.manager.state.events.BindRecords;
import dev.mure.manager.state.spec.BindSources;
import dev.mure.manager.state.spec.MountKind;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.NamedObject;
import dev.mure.v1.PathCopy;
import dev.mure.v1.PathSurvey;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import java.util.Collection;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** Indexes what the nodes reported about the sources of bind mounts. */
public final class PathCopies {

    private final Map<String, Map<String, PathCopy>> byPathAndNode = new HashMap<>();
    private final Map<String, MountKind> usualKinds = new HashMap<>();
    /** Oldest first. A path is decoded on first use, because a stack's survey has those of all of its services. */
    private final List<PathSurvey> surveys;

    public PathCopies(List<PathCopy> copies) {
        this.surveys = List.of();
        for (PathCopy copy : copies) {
            byPathAndNode.computeIfAbsent(copy.getPath(), _ -> new TreeMap<>()).put(copy.getNodeId(), copy);
        }
    }

    private PathCopies(PathSurvey older, PathSurvey newer) {
        this.surveys = List.of(older, newer);
    }

    /** Combines the surveys of the service and of its stack. The newer one takes precedence. */
    public static PathCopies of(ClusterState state, Service service) {
        PathSurvey own = BindRecords.of(state, service.getId()).getSurvey();
        PathSurvey ofStack = StackLabel.stackOf(service.getLabelsList())
                .flatMap(name -> state.objectNamed(NamedObject.KindCase.STACK, name))
                .map(stack -> stack.getStack().getPathSurvey()).orElseGet(PathSurvey::getDefaultInstance);
        return own.getClockMillis() < ofStack.getClockMillis()
                ? new PathCopies(own, ofStack)
                : new PathCopies(ofStack, own);
    }

    private Map<String, PathCopy> byNode(String path) {
        return byPathAndNode.computeIfAbsent(path, _ -> {
            Map<String, PathCopy> copies = new TreeMap<>();
            for (PathSurvey survey : surveys) {
                PathSurveys.decode(survey, path).forEach(copy -> copies.put(copy.getNodeId(), copy));
            }
            return copies;
        });
    }

    /** Returns the responses for a path, ordered by node id. */
    private Collection<PathCopy> at(String path) {
        return byNode(path).values();
    }

    /** Returns a node's response; empty if it gave none. */
    public Optional<PathCopy> on(String nodeId, String path) {
        return Optional.ofNullable(byNode(path).get(nodeId));
    }

    public boolean is(String nodeId, String path, PathCopy.Kind kind) {
        return on(nodeId, path).filter(copy -> copy.getKind() == kind).isPresent();
    }

    /** Returns the ids of the nodes that may have content at the path or, if none does, of those where it exists. */
    public List<String> holders(String path) {
        boolean hasContent = at(path).stream().anyMatch(copy -> weight(copy) > 0);
        return at(path).stream().filter(copy -> hasContent ? weight(copy) > 0 : copy.getKind() != PathCopy.Kind.MISSING)
                .map(PathCopy::getNodeId).toList();
    }

    boolean isAnywhere(String path, PathCopy.Kind kind) {
        return at(path).stream().anyMatch(copy -> copy.getKind() == kind);
    }

    public boolean isShared(String nodeId, String path) {
        return on(nodeId, path).filter(PathCopy::getShared).isPresent();
    }

    /**
     * Classifies a writable path on a node. A node that has no content there is judged by the others, because its share
     * may be unmounted, or it may have joined after the survey.
     */
    public MountKind kindOn(String nodeId, String path) {
        MountKind usual = usualKind(path);
        PathCopy copy = byNode(path).get(nodeId);
        if (copy == null || usual == MountKind.HOST_PATH) {
            return usual;
        }
        MountKind own = MountKind.of(copy);
        return own == MountKind.DIRECTORY && weight(copy) == 0 ? usual : own;
    }

    /** Returns the kind on which all copies with content agree, or else a directory. One socket decides for all. */
    private MountKind usualKind(String path) {
        return usualKinds.computeIfAbsent(path, _ -> {
            Set<MountKind> kinds = EnumSet.noneOf(MountKind.class);
            for (PathCopy copy : at(path)) {
                MountKind kind = MountKind.of(copy);
                if (kind == MountKind.HOST_PATH) {
                    return kind;
                }
                if (copy.getKind() == PathCopy.Kind.CONTENT) {
                    kinds.add(kind);
                }
            }
            return kinds.size() == 1 ? kinds.iterator().next() : MountKind.DIRECTORY;
        });
    }

    /** True if the node itself has reported a path of this kind. */
    boolean has(String nodeId, String path, MountKind kind) {
        return on(nodeId, path).filter(copy -> MountKind.of(copy) == kind).isPresent();
    }

    /** True if the node has reported that the path is missing or empty. */
    public boolean lacksContent(String nodeId, String path) {
        return on(nodeId, path).filter(copy -> weight(copy) == 0).isPresent();
    }

    /** Returns the state time of the newest survey that covers the path; 0 if there is none. */
    long surveyedMillis(String path) {
        return surveys.stream().filter(survey -> !PathSurveys.decode(survey, path).isEmpty())
                .mapToLong(PathSurvey::getClockMillis).max().orElse(0);
    }

    boolean changedAfter(String nodeId, String path, long wallMillis) {
        return on(nodeId, path).filter(copy -> Timestamps.toMillis(copy.getChangedAt()) > wallMillis).isPresent();
    }

    /** Returns the weight of a task's copy. A survey from before the task ran does not show that it is still empty. */
    int weightFor(Task task, String path) {
        long since = TaskStates.isRunning(task) ? task.getStatus().getRunningClockMillis() : Long.MAX_VALUE;
        boolean outdated = surveys.stream()
                .allMatch(survey -> survey.getClockMillis() <= since);
        return Math.max(outdated ? 1 : 0, on(task.getNodeId(), path).map(PathCopies::weight).orElse(1));
    }

    /** Returns the spec's writable sources, except sockets and devices. */
    public List<String> dataPaths(TaskSpec spec) {
        return BindSources.writable(spec).stream().filter(path -> usualKind(path).isWritten()).toList();
    }

    /** A copy that could not be inspected may have content, so it ranks above an empty one. */
    static int weight(PathCopy copy) {
        return switch (copy.getKind()) {
            case CONTENT -> 2;
            case KIND_UNSPECIFIED, UNRECOGNIZED -> 1;
            case MISSING, EMPTY, SPECIAL -> 0;
        };
    }
}
