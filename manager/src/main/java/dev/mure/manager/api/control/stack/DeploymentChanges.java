package dev.mure.manager.api.control.stack;

import dev.mure.manager.operations.service.UpdateDifferences;
import dev.mure.manager.planning.rollout.StackHistory;
import dev.mure.spec.SpecDifference;
import dev.mure.v1.DeployedService;
import dev.mure.v1.Difference;
import dev.mure.v1.Revision;
import dev.mure.v1.StackDeployment;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Summarizes what a deployment changed, for its stack's history. */
final class DeploymentChanges {

    private static final int MAX_FIELDS = 5;

    private DeploymentChanges() {}

    /** Returns a line for each service that differs from the previous deployment whose settings are retained. */
    static List<String> of(StackHistory history, StackDeployment deployment) {
        Optional<StackDeployment> previous = history.stack().getHistoryList().reversed().stream()
                .filter(other -> other.getNumber() < deployment.getNumber() && other.getServicesCount() > 0)
                .findFirst();
        if (previous.isEmpty() || deployment.getServicesCount() == 0) {
            return List.of();
        }
        Map<String, DeployedService> before = new TreeMap<>();
        previous.get().getServicesList().forEach(service -> before.put(service.getSettings().getName(), service));
        List<String> lines = new ArrayList<>();
        for (DeployedService service : deployment.getServicesList()) {
            DeployedService old = before.remove(service.getSettings().getName());
            String change = old == null ? "added" : describe(history, old, service);
            if (!change.isEmpty()) {
                lines.add(service.getSettings().getName() + ": " + change);
            }
        }
        before.keySet().forEach(name -> lines.add(name + ": removed"));
        return lines;
    }

    private static String describe(StackHistory history, DeployedService before, DeployedService after) {
        Optional<Revision> from = history.revision(before);
        Optional<Revision> to = history.revision(after);
        Set<String> fields = new LinkedHashSet<>();
        if (from.isPresent() && to.isPresent()) {
            UpdateDifferences.WITHOUT_VALUES.between(history.state(), from.get(), to.get())
                    .forEach(change -> fields.add(describe(change)));
        } else if (before.getRevision() != after.getRevision()) {
            fields.add("revision " + before.getRevision() + " -> " + after.getRevision());
        }
        SpecDifference.of(before.getSettings(), after.getSettings()).forEach(change -> fields.add(describe(change)));
        fields.remove("labels.com.docker.stack.image"); // Repeats the image.
        return fields.stream().limit(MAX_FIELDS).collect(Collectors.joining(", "))
                + (fields.size() > MAX_FIELDS ? " and " + (fields.size() - MAX_FIELDS) + " more" : "");
    }

    /** Other values may be long, and the service's own history has them. */
    private static String describe(Difference change) {
        String field = change.getField().replaceFirst("^(task\\.(container\\.)?|replicated\\.)", "");
        if (field.equals("force_update")) {
            return "restarted";
        }
        return field.equals("image") || field.equals("replicas")
                ? field + " " + change.getBefore() + " -> " + change.getAfter()
                : field;
    }
}
