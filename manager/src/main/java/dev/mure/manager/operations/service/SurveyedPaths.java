package dev.mure.manager.operations.service;

import com.google.protobuf.Message;
import dev.mure.manager.operations.NextState;
import dev.mure.manager.planning.storage.location.PathCopies;
import dev.mure.manager.planning.storage.location.PathSurveys;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.state.events.BindRecords;
import dev.mure.manager.state.spec.BindSources;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.template.TaskTemplate;
import dev.mure.spec.ServiceMessage;
import dev.mure.spec.placement.Constraints;
import dev.mure.v1.BindRecord;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.PathCopy;
import dev.mure.v1.PathSurvey;
import dev.mure.v1.ServiceSpec;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Extends the decision of a request with what the nodes have at its bind sources. The result is stored for the
 * scheduler, and the response warns where a first task may miss existing data. A request that changes nothing stores
 * nothing.
 */
public record SurveyedPaths(List<ServiceSpec> specs, List<PathCopy> copies) {

    /** Bounds the stored survey. A further path is reported as not inspected. */
    private static final int MAX_PATHS = 200;

    /** Returns the paths to inspect. The specs have not been validated yet. */
    public static Set<String> pathsOf(List<ServiceSpec> specs) {
        return specs.stream().flatMap(spec -> BindSources.all(spec.getTask()).stream())
                .filter(path -> path.startsWith("/") && !TaskTemplate.isTemplated(path)).distinct()
                .limit(MAX_PATHS).collect(Collectors.toCollection(TreeSet::new));
    }

    /** Extends the creation or update of the only spec's service. */
    public <R extends Message> Decision<R> inService(Decision<R> decision) {
        return extend(decision, this::storeInService);
    }

    /** Extends a request that chooses no node for a first task, and so has nothing to warn of. */
    public <R extends Message> Decision<R> inExistingServices(Decision<R> decision) {
        return (pending, nowMillis) -> {
            DecisionResult<R> result = decision.decide(pending, nowMillis);
            if (result.mutations().isEmpty()) {
                return result;
            }
            ClusterState after = NextState.of(pending, result.mutations(), nowMillis);
            List<Mutation> mutations = new ArrayList<>(result.mutations());
            for (ServiceSpec spec : specs) {
                Set<String> paths = pathsOf(List.of(spec));
                List<PathCopy> own = copies.stream().filter(copy -> paths.contains(copy.getPath())).toList();
                if (!own.isEmpty() && after.serviceByName(spec.getName()).isPresent()) {
                    mutations.addAll(new SurveyedPaths(List.of(spec), own).storeInService(pending, after));
                }
            }
            return ExtendedResult.of(pending, result, mutations, List.of());
        };
    }

    /** Extends the deployment or rollback of a stack. */
    public <R extends Message> Decision<R> inStack(String stack, Decision<R> decision) {
        return extend(decision, (before, after) -> storeInStack(stack, before, after));
    }

    private <R extends Message> Decision<R> extend(Decision<R> decision,
            BiFunction<ClusterState, ClusterState, List<Mutation>> store) {
        if (pathsOf(specs).isEmpty()) {
            return decision;
        }
        return (pending, nowMillis) -> {
            DecisionResult<R> result = decision.decide(pending, nowMillis);
            if (result.mutations().isEmpty()) {
                return result;
            }
            List<Mutation> mutations = new ArrayList<>(result.mutations());
            mutations.addAll(store.apply(pending, NextState.of(pending, result.mutations(), nowMillis)));
            return ExtendedResult.of(pending, result, mutations, warnings(pending));
        };
    }

    private List<Mutation> storeInService(ClusterState before, ClusterState after) {
        String id = after.serviceByName(specs.getFirst().getName()).orElseThrow().getId();
        BindRecord record = BindRecords.of(before, id);
        return BindRecords.store(after, id, record.toBuilder().setSurvey(replace(record.getSurvey(), after)).build())
                .stream().map(revision -> Mutation.newBuilder().setPutRevision(revision).build()).toList();
    }

    private List<Mutation> storeInStack(String name, ClusterState before, ClusterState after) {
        PathSurvey previous = before.objectNamed(NamedObject.KindCase.STACK, name)
                .orElseGet(NamedObject::getDefaultInstance).getStack().getPathSurvey();
        return after.objectNamed(NamedObject.KindCase.STACK, name).stream()
                .map(stack -> stack.toBuilder()
                        .setStack(stack.getStack().toBuilder().setPathSurvey(replace(previous, after))))
                .map(stack -> Mutation.newBuilder().setPutObject(stack).build()).toList();
    }

    /** Retains the previous response of a node that gave none this time. */
    private PathSurvey replace(PathSurvey previous, ClusterState state) {
        List<PathCopy> known = new ArrayList<>(copies);
        PathCopies fresh = new PathCopies(copies);
        for (String path : pathsOf(specs)) {
            for (PathCopy copy : PathSurveys.decode(previous, path)) {
                if (state.node(copy.getNodeId()).isPresent() && fresh.on(copy.getNodeId(), path).isEmpty()) {
                    known.add(copy);
                }
            }
        }
        return PathSurveys.encode(known, state.clockMillis());
    }

    /** Warns only about the paths that a service has not used yet, because its slots then stay where they are. */
    private List<String> warnings(ClusterState state) {
        PathCopies found = new PathCopies(copies);
        Set<String> warnings = new LinkedHashSet<>();
        for (ServiceSpec spec : specs) {
            if (spec.hasGlobal() || spec.hasGlobalJob()) {
                continue; // Its tasks have no choice of nodes.
            }
            List<String> paths = new ArrayList<>(found.dataPaths(spec.getTask()));
            paths.removeIf(TaskTemplate::isTemplated);
            state.serviceByName(spec.getName())
                    .ifPresent(service -> BindRecords.of(state, service.getId()).getUsesList()
                            .forEach(use -> paths.remove(use.getPath())));
            for (String path : paths) {
                findRisk(state, found, spec, path).ifPresent(
                        risk -> warnings.add(ServiceMessage.about(spec.getName(), "bind source " + path + ' ' + risk)));
            }
        }
        return List.copyOf(warnings);
    }

    private static Optional<String> findRisk(ClusterState state, PathCopies found, ServiceSpec spec, String path) {
        Constraints constraints = Constraints.of(spec.getTask().getPlacement());
        List<Node> nodes = state.nodes().stream().filter(Node::hasDescription)
                .sorted(Comparator.comparing(Node::getName)).toList();
        List<Node> eligible = nodes.stream().filter(constraints::isMetBy).toList();
        List<Node> withContent =
                nodes.stream().filter(node -> found.is(node.getId(), path, PathCopy.Kind.CONTENT)).toList();
        List<Node> uninspected = eligible.stream().filter(node -> found.on(node.getId(), path)
                .filter(copy -> copy.getKind() != PathCopy.Kind.KIND_UNSPECIFIED).isEmpty()).toList();
        if (!uninspected.isEmpty() && eligible.size() > 1) {
            return Optional.of("could not be inspected on " + list(uninspected, Node::getName)
                    + ": if its data is there, constrain the service to that node");
        }
        List<Node> usable = withContent.stream().filter(constraints::isMetBy).toList();
        if (!withContent.isEmpty() && usable.isEmpty() && uninspected.isEmpty()) {
            return Optional.of("has content only on " + list(withContent, Node::getName)
                    + ", which the constraints exclude: the service will not see it");
        }
        Function<Node, PathCopy> copyOn = node -> found.on(node.getId(), path).orElseThrow();
        if (usable.stream().map(copyOn).filter(copy -> !copy.getShared()).map(PathCopy::getChangedAt).distinct()
                .count() > 1) {
            return Optional.of("differs between " + list(usable, node -> node.getName() + " (changed "
                    + Instant.ofEpochSecond(copyOn.apply(node).getChangedAt().getSeconds()) + ")")
                    + ": the first task prefers a copy that is in use, or else the newest; to choose, add the"
                    + " constraint node.hostname==NODE");
        }
        return Optional.empty();
    }

    private static String list(List<Node> nodes, Function<Node, String> description) {
        return VolumeAdoption.list(nodes.stream().map(description).toList());
    }
}
