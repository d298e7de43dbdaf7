package dev.mure.manager.planning.explain.releases;

import dev.mure.docker.StackLabel;
import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.judging.Dependencies;
import dev.mure.manager.planning.judging.FailingRevisions;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.service.StackStates;
import dev.mure.manager.planning.stack.Deployments;
import dev.mure.manager.planning.storage.location.DataUpgrades;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateTime;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * An update of another service of the stack, after which the domains of an unchanged service began to fail.
 *
 * @param revision the revision that the update brought
 * @param earlier the last good revision before it
 */
record SuspectUpdate(ClusterState state, Service service, Revision revision, Revision earlier) {

    /** As long as a traffic watch lasts at most. */
    private static final long SUSPECT_MILLIS = 600_000;
    /** The longest time from errors to the mark that they cause. */
    private static final long DETECTION_MILLIS = 75_000;

    /** Returns the last update before a revision was found failing, followed by the others of the same deployment. */
    static List<SuspectUpdate> find(ClusterState state, Service front, Revision failing, long nowMillis) {
        Optional<String> stack = StackLabel.stackOf(front.getLabelsList());
        long foundMillis =
                failing.hasFailing() ? StateTime.clockMillis(state, failing.getFailing().getSince()) : nowMillis;
        long frontChangedMillis = StateTime.clockMillis(state,
                state.rollout(front.getId()).map(Rollout::getStartedAt).orElse(failing.getMeta().getCreatedAt()));
        List<Service> dependencies = Dependencies.of(state, front);
        List<SuspectUpdate> updates = new ArrayList<>();
        for (Service other : state.services()) {
            if (stack.isPresent() && StackLabel.stackOf(other.getLabelsList()).equals(stack) && !other.getRemoved()
                    && !other.hasJob() && (!FailingRevisions.servesRequests(other) || dependencies.contains(other))) {
                lastBefore(state, other, foundMillis)
                        .filter(update -> update.startMillis() > frontChangedMillis && update.wasRecentAt(foundMillis))
                        .ifPresent(updates::add);
            }
        }
        updates.sort(Comparator.comparingLong(SuspectUpdate::startMillis).reversed());
        return updates.stream().filter(update -> update.equals(updates.getFirst())
                || Deployments.alsoUpdates(state, updates.getFirst().service, update.service)).toList();
    }

    private static Optional<SuspectUpdate> lastBefore(ClusterState state, Service service, long millis) {
        List<Revision> newestFirst = state.revisionsOf(service.getId()).stream()
                .filter(revision -> StateTime.clockMillis(state, revision.getMeta().getCreatedAt()) < millis).toList()
                .reversed();
        return newestFirst.stream().skip(1).filter(earlier -> earlier.getStable() && !earlier.getRejected()).findFirst()
                .map(earlier -> new SuspectUpdate(state, service, newestFirst.getFirst(), earlier));
    }

    private long startMillis() {
        return StateTime.clockMillis(state, revision.getMeta().getCreatedAt());
    }

    /** False if the revision had long been stable by then, or had been replaced. */
    private boolean wasRecentAt(long millis) {
        long endedMillis = state.rollout(service.getId()).map(rollout -> rollout.hasCompletedAt()
                ? StateTime.clockMillis(state, rollout.getCompletedAt())
                : millis).orElse(startMillis());
        return millis - endedMillis <= (isCurrent() ? SUSPECT_MILLIS : DETECTION_MILLIS)
                && (!revision.getStable()
                        || millis - StateTime.clockMillis(state, revision.getStableAt()) <= SUSPECT_MILLIS);
    }

    private boolean isCurrent() {
        return revision.getNumber() == service.getRevision();
    }

    String describe() {
        return service.getName() + " to revision " + revision.getNumber()
                + (isCurrent() ? "" : ", which has been replaced since");
    }

    /** Recommends the rollback of the updates' deployment or else of one of them, but never a downgrade of data. */
    static Advice advise(List<SuspectUpdate> updates) {
        List<SuspectUpdate> safe = updates.stream()
                .filter(update -> !DataUpgrades.isDowngrade(update.state, update.service, update.earlier)).toList();
        return safe.isEmpty()
                ? updates.getFirst().readLogs("; its earlier image may not read the upgraded data")
                : safe.getFirst().rollBack();
    }

    private Advice rollBack() {
        String condition = ", if the errors continue";
        if (CurrentSpec.equal(earlier, state.currentRevision(service).orElseThrow()) || (!isCurrent()
                && state.rollout(service.getId()).filter(RolloutStates::isRollback).isPresent()
                && revision.getRejected())) {
            return readLogs(condition);
        }
        RepairAdvice repair = new RepairAdvice(state, service);
        return Deployments.stackThatDeployed(state, service).filter(stack -> isCurrent() && !upgradedData(stack))
                .flatMap(stack -> repair.rollBackDeployment(stack, condition))
                .orElseGet(() -> Advice.rollBack(state, service, earlier, " of " + service.getName() + condition));
    }

    private boolean upgradedData(NamedObject stack) {
        return StackStates.rollbackTarget(stack.getStack()).orElseThrow().getStepsList().stream()
                .anyMatch(step -> state.serviceByName(step.getServiceName())
                        .flatMap(other -> state.revision(other.getId(), step.getBefore().getRevision())
                                .filter(before -> DataUpgrades.isDowngrade(state, other, before)))
                        .isPresent());
    }

    private Advice readLogs(String suffix) {
        return new Advice("look for the cause in the output of " + service.getName() + suffix,
                "mure service logs --tail 50 " + service.getName());
    }
}
