package dev.mure.manager.planning.explain;

import dev.mure.manager.planning.RolloutStates;
import dev.mure.manager.planning.explain.Remediation.Advice;
import dev.mure.manager.planning.judging.FailingRevisions;
import dev.mure.manager.planning.judging.TrafficWatches;
import dev.mure.manager.planning.rollout.Rollback;
import dev.mure.manager.planning.rollout.RolloutControl;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.domain.DomainText;
import dev.mure.v1.Action;
import dev.mure.v1.PauseCause;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import java.util.List;
import java.util.Optional;

/** Finds and describes the services whose domains respond with errors. */
final class FailingDomains {

    private FailingDomains() {}

    /** Reports the newest failing revision, unless a verdict against it is reported and says the same. */
    static Optional<Cause> of(ClusterState state, Service service) {
        long judged = state.rollout(service.getId())
                .filter(rollout -> RolloutControl.isPausedByVerdict(rollout)
                        || TrafficWatches.hasLateVerdict(service, rollout))
                .map(Rollout::getToRevision).orElse(0L);
        return FailingRevisions.of(state, service).reversed().stream()
                .filter(revision -> revision.getNumber() != judged)
                .findFirst()
                .map(revision -> new Cause.FailingDomain(service, revision));
    }

    /** Names no single domain of several, because the nodes count their requests together. */
    static String summary(Cause.FailingDomain cause) {
        List<String> domains = cause.service().getEndpoint().getDomainsList().stream()
                .filter(domain -> domain.getRedirect().isEmpty()).map(DomainText::address).toList();
        return (domains.size() == 1 ? domains.getFirst() + " is" : "its domains are") + " failing: "
                + cause.revision().getFailing().getSummary();
    }

    static Advice advice(ClusterState state, Cause.FailingDomain cause) {
        Service service = cause.service();
        if (mayBeHotfix(state, service)) {
            return new Advice("if revision " + service.getRevision() + " fixes that, skip its stages", promote(service))
                    .withAction(Action.Kind.PROMOTE, service);
        }
        boolean mayRollBack = cause.revision().getNumber() == service.getRevision()
                && state.rollout(service.getId()).filter(RolloutStates::isRollback).isEmpty();
        String rollback = Rollback.target(state, service)
                .filter(target -> mayRollBack && !target.hasFailing())
                .map(target -> "; if the last update caused it, 'mure service rollback --to " + target.getNumber() + ' '
                        + service.getName() + "'")
                .orElse("");
        return new Advice("look for the cause in its output, and in the services that it uses" + rollback,
                "mure service logs --tail 50 " + service.getName());
    }

    /** Returns a line for the progress of a rollout whose stage keeps a failing revision in service. */
    static Optional<String> hotfixHint(ClusterState state, Service service) {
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
