package dev.mure.manager.simulator;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.Label;
import dev.mure.v1.PlanUpdateResponse;
import dev.mure.v1.PlannedSlot;
import dev.mure.v1.PlannedWave;
import dev.mure.v1.Service;
import dev.mure.v1.StackChange;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads a plan as a user does, derives the cluster that it promises, and compares that with the real one. */
final class PlanOracle {

    private static final String NONE = "(none)";
    private static final Pattern DIFFERENCE =
            Pattern.compile("(image|replicas|workdir|constraint|label tier): (.*) -> (.*)");

    /** The settings of a service, and what has happened to the slots that it had. */
    private record Outcome(Map<String, String> settings, Set<Integer> replaced, Set<Integer> removed) {
        Outcome(Map<String, String> settings) {
            this(settings, new TreeSet<>(), new TreeSet<>());
        }
    }

    private final ClusterState before;
    private final Map<String, Outcome> promised = new TreeMap<>();
    private final Set<String> created = new TreeSet<>();
    private final StringBuilder shown = new StringBuilder();

    /** @param before the state for which the plan was made */
    PlanOracle(ClusterState before) {
        this.before = before;
        before.services().stream().filter(service -> !service.getRemoved())
                .forEach(service -> promised.put(service.getName(), new Outcome(settings(before, service))));
    }

    /** @param waves the part of the plan's waves that the user lets happen */
    void read(String service, PlanUpdateResponse plan, List<PlannedWave> waves) {
        shown.append(plan);
        Outcome outcome = outcomeOf(service);
        readDifferences(outcome, plan.getDifferencesList());
        int listed = plan.getWavesList().stream().mapToInt(PlannedWave::getSlotsCount).sum();
        long midway = ObservedSlot.existingOf(before, before.serviceByName(service).orElseThrow().getId()).stream()
                .filter(slot -> slot.tasks().stream().filter(task -> !TaskStates.isTerminal(task)).count() > 1).count();
        Invariant.PLAN_COMES_TRUE.check(plan.getPeakExtraTasks() <= listed + midway, "extra tasks replace nothing",
                shown);
        if (plan.hasStackRollback()) {
            read(plan.getStackRollback().getStepsList());
            return;
        }
        waves.stream().flatMap(wave -> wave.getSlotsList().stream()).map(PlannedSlot::getSlot)
                .forEach(outcome.replaced()::add);
        outcome.replaced().addAll(plan.getRerunSlots().getNumbersList());
        outcome.removed().addAll(plan.getRemovedSlots().getNumbersList());
        if (waves.size() == plan.getWavesCount()) {
            read(plan.getStackContinuation().getStepsList());
        }
    }

    void read(List<StackChange> changes) {
        for (StackChange change : changes) {
            shown.append(change);
            switch (change.getEffect()) {
                case CREATED -> {
                    Map<String, String> settings = new TreeMap<>(Map.of("image", change.getImage(), "replicas",
                            change.hasReplicas() ? Integer.toString(change.getReplicas()) : NONE));
                    Invariant.PLAN_COMES_TRUE.check(promised.put(change.getName(), new Outcome(settings)) == null,
                            "an existing service is created", shown);
                    created.add(change.getName());
                }
                case REMOVED -> Invariant.PLAN_COMES_TRUE.check(promised.remove(change.getName()) != null,
                        "a missing service is removed", shown);
                case CHANGED -> {
                    Outcome outcome = outcomeOf(change.getName());
                    readDifferences(outcome, change.getDifferencesList());
                    outcome.replaced().addAll(change.getReplacedSlots().getNumbersList());
                    outcome.removed().addAll(change.getRemovedSlots().getNumbersList());
                }
                default -> Invariant.PLAN_COMES_TRUE.check(
                        change.getDifferencesCount() == 0 && !change.hasReplacedSlots() && !change.hasRemovedSlots(),
                        "an unchanged service has changes", shown);
            }
        }
    }

    private Outcome outcomeOf(String service) {
        return Optional.ofNullable(promised.get(service)).orElseThrow();
    }

    private void readDifferences(Outcome outcome, List<String> lines) {
        for (String line : lines) {
            Matcher difference = DIFFERENCE.matcher(line);
            if (difference.matches()) {
                String old = outcome.settings().put(difference.group(1), difference.group(3));
                Invariant.PLAN_COMES_TRUE.check(difference.group(2).equals(old), "an old value is wrong", line, shown);
            }
        }
    }

    /** True if the plan replaces tasks of the service, so that its user would approve their stages. */
    boolean replacesTasksOf(String service) {
        return promised.containsKey(service) && !outcomeOf(service).replaced().isEmpty();
    }

    /** Checks that everything has happened that the plan showed, and nothing else. */
    void checkAll(ClusterState after) {
        Map<String, Outcome> actual = observe(after);
        Invariant.PLAN_COMES_TRUE.check(actual.keySet().equals(promised.keySet()), "other services exist",
                actual.keySet(), shown);
        actual.forEach((name, outcome) -> {
            Outcome planned = outcomeOf(name);
            Invariant.PLAN_COMES_TRUE.check(outcome.settings().equals(planned.settings()), "the settings differ", name,
                    outcome, planned, shown);
            Invariant.PLAN_COMES_TRUE.check(outcome.replaced().equals(planned.replaced()), "other slots are replaced",
                    name, outcome, planned, shown);
            Invariant.PLAN_COMES_TRUE.check(outcome.removed().equals(planned.removed()), "other slots are removed",
                    name, outcome, planned, shown);
        });
    }

    /** Checks a deployment that waits for a user: whatever has happened so far is part of the plan. */
    void checkSoFar(ClusterState after) {
        Map<String, Outcome> actual = observe(after);
        Invariant.PLAN_COMES_TRUE.check(
                promised.keySet().stream().allMatch(name -> created.contains(name) || actual.containsKey(name)),
                "a service is gone", actual.keySet(), shown);
        actual.forEach((name, outcome) -> {
            Outcome planned = promised.get(name);
            boolean untouched = before.serviceByName(name)
                    .filter(old -> outcome.equals(new Outcome(settings(before, old)))).isPresent();
            Invariant.PLAN_COMES_TRUE.check(
                    untouched || (planned != null && outcome.settings().equals(planned.settings())
                            && planned.replaced().containsAll(outcome.replaced())
                            && planned.removed().containsAll(outcome.removed())),
                    "a change was not shown", name, outcome, planned, shown);
        });
    }

    /** Checks that a plan which continues a rollout names the release that the service then has. */
    static void checkRelease(ClusterState after, String name, PlanUpdateResponse plan) {
        Service service = after.serviceByName(name).orElseThrow();
        Invariant.PLAN_NAMES_RELEASE.check(plan.getRevision() == service.getRevision()
                && plan.getImage().equals(settings(after, service).get("image")), "another release runs", plan);
    }

    private Map<String, Outcome> observe(ClusterState after) {
        Map<String, Outcome> outcomes = new TreeMap<>();
        for (Service service : after.services().stream().filter(found -> !found.getRemoved()).toList()) {
            Outcome outcome = new Outcome(settings(after, service));
            if (created.contains(service.getName())) {
                outcome.settings().keySet().retainAll(Set.of("image", "replicas"));
            }
            Map<Integer, Task> tasks = tasksBySlot(after, service);
            tasksBySlot(before, service).forEach((slot, old) -> {
                Task task = tasks.get(slot);
                if (task != null && !task.getId().equals(old.getId())) {
                    outcome.replaced().add(slot);
                } else if (task == null && !(service.hasGlobal() && service.hasJob())) {
                    outcome.removed().add(slot);
                }
            });
            outcomes.put(service.getName(), outcome);
        }
        return outcomes;
    }

    /** A task that waits to replace another one does not count yet. */
    private static Map<Integer, Task> tasksBySlot(ClusterState state, Service service) {
        Map<Integer, Task> tasks = new TreeMap<>();
        for (ObservedSlot slot : ObservedSlot.existingOf(state, service.getId())) {
            slot.desiredTasks().stream().findFirst().or(slot::lastDesired)
                    .ifPresent(task -> tasks.put(slot.number(), task));
        }
        return tasks;
    }

    private static Map<String, String> settings(ClusterState state, Service service) {
        TaskSpec task = state.currentRevision(service).orElseThrow().getTask();
        ContainerSpec container = task.getContainer();
        return new TreeMap<>(Map.of(
                "image", container.getImage(),
                "replicas", service.hasReplicated() ? Integer.toString(service.getReplicated().getReplicas()) : NONE,
                "workdir", container.getDir().isEmpty() ? NONE : container.getDir(),
                "constraint", task.getPlacement().getConstraintsList().stream().findFirst().orElse(NONE),
                "label tier", service.getLabelsList().stream().filter(label -> label.getKey().equals("tier"))
                        .map(Label::getValue).findFirst().orElse(NONE)));
    }
}
