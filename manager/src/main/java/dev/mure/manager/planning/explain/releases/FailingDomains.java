package dev.mure.manager.planning.explain.releases;

import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.planning.judging.Dependencies;
import dev.mure.manager.planning.judging.FailingRevisions;
import dev.mure.manager.planning.judging.Fronts;
import dev.mure.manager.planning.judging.ServingRecords;
import dev.mure.manager.planning.judging.TrafficWatches;
import dev.mure.manager.planning.rollout.RolloutControl;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.domain.DomainText;
import dev.mure.v1.Action;
import dev.mure.v1.PauseCause;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.Urgency;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds and describes the services whose domains respond with errors. */
public final class FailingDomains {

    /** The period that the errors of a failing revision cover. */
    private static final long RECENT_MILLIS = 60_000;

    private FailingDomains() {}

    /** Reports the newest failing revision, unless a verdict against it is reported and says the same. */
    public static Optional<Cause> of(ClusterState state, Service service, long nowMillis) {
        long judged = state.rollout(service.getId())
                .filter(rollout -> RolloutControl.isPausedByVerdict(rollout)
                        || TrafficWatches.hasLateVerdict(service, rollout))
                .map(Rollout::getToRevision).orElse(0L);
        // With very little traffic, only the record of ten minutes shows a failure.
        Optional<Revision> recorded =
                state.currentRevision(service).filter(_ -> ServingRecords.currentFailure(state, service).isPresent());
        return Stream.concat(FailingRevisions.of(state, service).reversed().stream(), recorded.stream())
                .filter(revision -> revision.getNumber() != judged
                        || !suspects(state, service, revision, nowMillis).isEmpty())
                .findFirst()
                .map(revision -> cause(state, service, revision, nowMillis)
                        .setSince(Optional.of(revision.getFailing().getSince()).filter(_ -> revision.hasFailing())));
    }

    /** Returns no update if the service's own release or content, or an outage, is the likelier cause. */
    private static List<SuspectUpdate> suspects(ClusterState state, Service service, Revision revision,
            long nowMillis) {
        List<SuspectUpdate> updates = SuspectUpdate.find(state, service, revision, nowMillis);
        RepairAdvice repair = new RepairAdvice(state, service);
        if (updates.isEmpty() || mayBeHotfix(state, service) || repair.updateContent().isPresent()
                || (!revision.getServedWell() && repair.returnToProvenRelease().isPresent()
                        && !Fronts.hasJudgedSince(state, service, nowMillis - RECENT_MILLIS))) {
            return List.of();
        }
        for (Service dependency : Dependencies.of(state, service)) {
            // The gap of a stop-first update is part of that update, once it is over.
            boolean updated = updates.stream().anyMatch(update -> update.service().equals(dependency));
            if (Dependencies.wasDownSince(state, dependency, updated ? nowMillis : nowMillis - RECENT_MILLIS)) {
                return List.of();
            }
        }
        return updates;
    }

    private static Cause cause(ClusterState state, Service service, Revision revision, long nowMillis) {
        List<SuspectUpdate> updates = suspects(state, service, revision, nowMillis);
        if (!updates.isEmpty()) {
            return new Cause(ProblemKind.DOMAIN_FAILING, Urgency.URGENCY_BROKEN,
                    summary(service, revision) + "; the errors began after the update of "
                            + updates.stream().map(SuspectUpdate::describe).collect(Collectors.joining(", and of ")),
                    () -> SuspectUpdate.advise(updates));
        }
        Optional<String> dependency = Dependencies.downSince(state, service, nowMillis - RECENT_MILLIS);
        String summary = summary(service, revision)
                + dependency.map(name -> "; " + name + ", on which it depends, had no healthy task").orElse("");
        return new Cause(ProblemKind.DOMAIN_FAILING, Urgency.URGENCY_BROKEN, summary,
                () -> dependency.map(name -> new Advice("find out what is wrong with " + name, "mure explain " + name))
                        .orElseGet(() -> advice(state, service, revision)));
    }

    /** Names no single domain of several, because the nodes count their requests together. */
    private static String summary(Service service, Revision revision) {
        List<String> domains = service.getEndpoint().getDomainsList().stream()
                .filter(domain -> domain.getRedirect().isEmpty()).map(DomainText::address).toList();
        return (domains.size() == 1 ? domains.getFirst() + " is" : "its domains are") + " failing: "
                + (revision.hasFailing() ? revision.getFailing().getSummary() : revision.getFailedRequests());
    }

    private static Advice advice(ClusterState state, Service service, Revision revision) {
        if (mayBeHotfix(state, service)) {
            return new Advice("if revision " + service.getRevision() + " fixes that, skip its stages", promote(service))
                    .withAction(Action.Kind.PROMOTE, service);
        }
        String logs = "mure service logs --tail 50 " + service.getName();
        // Tasks keep their revision if an equal one becomes current.
        boolean current = CurrentSpec.equal(revision, state.currentRevision(service).orElseThrow());
        RepairAdvice repair = new RepairAdvice(state, service);
        Optional<Advice> content = repair.updateContent(logs).filter(_ -> current);
        if (content.isPresent()) {
            return content.get();
        }
        Optional<Advice> rollback = repair.returnToProvenRelease().filter(_ -> current);
        if (rollback.isPresent() && !revision.getServedWell() && ServingRecords.isFailing(state, service, revision)) {
            return new Advice(rollback.get().text() + "; '" + logs + "' may show the cause", rollback.get().command(),
                    rollback.get().action());
        }
        boolean mayRollBack = state.rollout(service.getId()).filter(RolloutStates::isRollback).isEmpty();
        return new Advice("look for the cause in its output, and in the services that it uses" + rollback
                .filter(_ -> mayRollBack).map(advice -> "; if the last update caused it, '" + advice.command() + "'")
                .orElse(""), logs);
    }

    /** Returns a line for the progress of a rollout whose stage keeps a failing revision in service. */
    public static Optional<String> hotfixHint(ClusterState state, Service service) {
        if (!mayBeHotfix(state, service)) {
            return Optional.empty();
        }
        Revision failing = FailingRevisions.of(state, service).getLast();
        return Optional.of("revision " + failing.getNumber() + " is failing; if revision " + service.getRevision()
                + " fixes that, '" + promote(service) + "' skips the stages");
    }

    /** True if an update waits in a stage while only older revisions are failing. */
    private static boolean mayBeHotfix(ClusterState state, Service service) {
        List<Revision> failing = FailingRevisions.of(state, service);
        return !failing.isEmpty()
                && failing.stream().noneMatch(revision -> revision.getNumber() == service.getRevision())
                && state.rollout(service.getId()).filter(FailingDomains::waitsInStage).isPresent();
    }

    private static boolean waitsInStage(Rollout rollout) {
        return !RolloutStates.isRollback(rollout) && (rollout.getCanaryUntilClockMillis() > 0
                || rollout.getPauseCause() == PauseCause.PAUSE_CAUSE_CANARY
                || rollout.getPauseCause() == PauseCause.PAUSE_CAUSE_STAGE);
    }

    private static String promote(Service service) {
        return "mure rollout promote " + service.getName();
    }
}
