package dev.mure.manager.operations.stack;

import dev.mure.manager.operations.service.UpdateDifferences;
import dev.mure.manager.planning.rollback.Predecessors;
import dev.mure.manager.planning.rollback.StackHistory;
import dev.mure.manager.state.spec.StoredSpec;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.SettingNames;
import dev.mure.spec.SpecDifference;
import dev.mure.v1.DeployedService;
import dev.mure.v1.Difference;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceVersion;
import dev.mure.v1.StackDeployment;
import dev.mure.v1.StackDeployment.Outcome;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackStep;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Summarizes what a deployment changed, in one line per service, for its stack's history. */
public final class DeploymentChanges {

    private static final int MAX_SETTINGS = 5;
    private static final int MAX_CHARS = 4_000;
    /** Other values may be long, and the service's own history has them. */
    private static final Set<String> WITH_VALUES = Set.of("image", "replicas", SettingNames.IMAGE_DIGEST);

    private DeploymentChanges() {}

    /** Compares each service of a deployment that has just completed with what ran before its step. */
    static StackDeployment.Changes record(ClusterState state, StackRollout deployment) {
        Map<String, String> changes = new TreeMap<>();
        for (StackStep step : deployment.getStepsList()) {
            if (step.getTouched()) {
                changes.put(step.getServiceName(), describe(state, step));
            }
        }
        return StackDeployment.Changes.newBuilder().addAllLines(asLines(changes)).build();
    }

    public static List<String> of(StackHistory history, StackDeployment deployment) {
        return deployment.hasChanges() ? deployment.getChanges().getLinesList() : reconstruct(history, deployment);
    }

    private static String describe(ClusterState state, StackStep step) {
        if (step.getGoes()) {
            return step.hasBefore() ? "removed" : "";
        }
        // Deployers read the history too, so it omits the other stacks' services that got new secrets or configs.
        Optional<Service> service = state.serviceByName(step.getServiceName()).filter(_ -> step.hasDeployed());
        if (service.isEmpty()) {
            return "";
        }
        if (!step.hasBefore()) {
            return "added";
        }
        ServiceVersion after = version(state, service.get(), step.getRevision());
        // A step that changes only secrets and configs records just the revision.
        ServiceVersion.Builder before = (step.getBefore().hasSpec()
                ? step.getBefore()
                : version(state, service.get(), step.getBefore().getRevision())).toBuilder();
        if (before.getKeepsReplicas() && after.getSpec().hasReplicated()) {
            before.getSpecBuilder().setReplicated(after.getSpec().getReplicated()); // Only others have scaled it.
        }
        return describe(SpecDifference.of(before.build(), after).stream(), after.getSpec());
    }

    private static ServiceVersion version(ClusterState state, Service service, long revision) {
        return StoredSpec.version(service, state.revision(service.getId(), revision)
                .or(() -> state.currentRevision(service)).orElseGet(Revision::getDefaultInstance));
    }

    /** Earlier releases recorded only the outcome of each deployment, so changes by hand count towards the next one. */
    private static List<String> reconstruct(StackHistory history, StackDeployment deployment) {
        Optional<StackDeployment> previous = findPreviousInEffect(history, deployment);
        if (previous.isEmpty() || deployment.getServicesCount() == 0) {
            return List.of();
        }
        Map<String, String> changes = new TreeMap<>();
        Map<String, DeployedService> before = new TreeMap<>();
        for (DeployedService service : previous.get().getServicesList()) {
            before.put(service.getSettings().getName(), service);
            changes.put(service.getSettings().getName(), "removed");
        }
        for (DeployedService service : deployment.getServicesList()) {
            DeployedService old = before.get(service.getSettings().getName());
            changes.put(service.getSettings().getName(), old == null ? "added" : describe(history, old, service));
        }
        return asLines(changes);
    }

    /**
     * The outcomes do not tell when a deployment was rolled back. So this prefers the deployments whose revisions the
     * given one has replaced and then, unless it was rolled back too, those that were not.
     */
    private static Optional<StackDeployment> findPreviousInEffect(StackHistory history, StackDeployment deployment) {
        List<StackDeployment> earlier = history.stack().getHistoryList().reversed().stream()
                .filter(other -> other.getNumber() < deployment.getNumber() && other.getServicesCount() > 0).toList();
        List<StackDeployment> replaced =
                earlier.stream().filter(other -> followsOn(history, deployment, other)).toList();
        List<StackDeployment> candidates = replaced.isEmpty() ? earlier : replaced;
        return candidates.stream()
                .filter(other -> deployment.getOutcome() != Outcome.COMPLETED
                        || other.getOutcome() == Outcome.COMPLETED)
                .findFirst().or(() -> candidates.stream().findFirst());
    }

    /** True if each service that both have kept its revision, or got the next one. */
    private static boolean followsOn(StackHistory history, StackDeployment later, StackDeployment earlier) {
        Map<String, Long> revisions = new TreeMap<>();
        earlier.getServicesList().forEach(service -> revisions.put(service.getId(), service.getRevision()));
        return later.getServicesList().stream().allMatch(service -> {
            long before = revisions.getOrDefault(service.getId(), service.getRevision());
            return before == service.getRevision()
                    || history.revision(service).flatMap(revision -> Predecessors.of(history.state(), revision))
                            .map(predecessor -> predecessor.getNumber() == before).orElse(true);
        });
    }

    private static String describe(StackHistory history, DeployedService before, DeployedService after) {
        Optional<Revision> from = history.revision(before);
        Optional<Revision> to = history.revision(after);
        Stream<Difference> settings = SpecDifference.of(before.getSettings(), after.getSettings()).stream();
        if (from.isPresent() && to.isPresent()) {
            return describe(Stream.concat(
                    UpdateDifferences.WITHOUT_VALUES.between(history.state(), from.get(), to.get()).stream(), settings),
                    after.getSettings());
        }
        String revisions = before.getRevision() == after.getRevision()
                ? ""
                : "revision " + before.getRevision() + " -> " + after.getRevision();
        return Stream.of(revisions, describe(settings, after.getSettings())).filter(part -> !part.isEmpty())
                .collect(Collectors.joining(", "));
    }

    private static String describe(Stream<Difference> differences, ServiceSpec spec) {
        List<String> settings = differences
                .filter(change -> !change.getField().equals(SpecDifference.IMAGE_LABEL))
                .sorted(Comparator.comparing(change -> !WITH_VALUES.contains(change.getSetting())))
                .map(change -> describe(change, spec)).distinct().toList();
        return settings.stream().limit(MAX_SETTINGS).collect(Collectors.joining(", "))
                + (settings.size() > MAX_SETTINGS ? " and " + (settings.size() - MAX_SETTINGS) + " more" : "");
    }

    private static String describe(Difference change, ServiceSpec spec) {
        if (change.getSetting().equals(SettingNames.RESTART)) {
            return spec.hasReplicatedJob() || spec.hasGlobalJob() ? "run again" : "restarted";
        }
        return WITH_VALUES.contains(change.getSetting())
                ? change.getSetting() + ' ' + SpecDifference.formatValues(change)
                : change.getSetting();
    }

    /** @param changes by service; empty for one that is unchanged */
    private static List<String> asLines(Map<String, String> changes) {
        List<String> all = changes.entrySet().stream().filter(change -> !change.getValue().isEmpty())
                .map(change -> change.getKey() + ": " + change.getValue()).toList();
        List<String> lines = new ArrayList<>();
        int chars = 0;
        for (String line : all) {
            chars += line.length();
            if (chars > MAX_CHARS) {
                lines.add("and " + (all.size() - lines.size()) + " more");
                break;
            }
            lines.add(line);
        }
        return lines;
    }
}
