package dev.mure.manager.planning.forecast;

import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Node;
import dev.mure.v1.PlannedDeparture.Fate;
import dev.mure.v1.Service;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** Finds the reasons to postpone a drain that do not block it. */
public final class DrainRisks {
    private DrainRisks() {}

    /**
     * Returns one line for each risk.
     *
     * @param isReachable tests a manager, by node id
     */
    public static List<String> of(ClusterState state, Node node, NodeForecast forecast, Predicate<String> isReachable) {
        List<String> risks = new ArrayList<>();
        ofQuorum(state, node, isReachable).ifPresent(risks::add);
        forecast.departures().stream().filter(departure -> departure.fate() != Fate.STAYS)
                .map(departure -> departure.task().getServiceId()).distinct()
                .flatMap(id -> state.service(id).stream()).filter(service -> !service.hasJob())
                .sorted(Comparator.comparing(Service::getName))
                .forEach(service -> ofService(state, service).ifPresent(risks::add));
        return risks;
    }

    private static Optional<String> ofQuorum(ClusterState state, Node node, Predicate<String> isReachable) {
        List<String> managers = state.nodes().stream().filter(Node::hasManager).map(Node::getId).toList();
        long others = managers.stream().filter(id -> !id.equals(node.getId()) && isReachable.test(id)).count();
        if (!node.hasManager() || others > managers.size() / 2) {
            return Optional.empty();
        }
        return Optional.of("the managers lose their quorum if " + node.getName() + " goes down: "
                + (managers.size() == 1
                        ? "it is the only manager"
                        : "only " + others + " of " + managers.size() + " would be reachable"));
    }

    private static Optional<String> ofService(ClusterState state, Service service) {
        List<Slot> slots = Slot.existingOf(state, service.getId());
        long running = slots.stream()
                .filter(slot -> slot.desiredTasks().stream()
                        .anyMatch(task -> EffectiveTaskState.isRunning(state, task)))
                .count();
        return running == slots.size()
                ? Optional.empty()
                : Optional.of(service.getName() + " is already short of tasks (" + running + "/" + slots.size()
                        + " running), and the drain stops more");
    }
}
