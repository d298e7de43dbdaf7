package dev.mure.manager.simulator;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Explanation;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Revision;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import dev.mure.v1.StackDeployment;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackView;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.Transaction;
import dev.mure.v1.Urgency;
import java.util.Collection;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Checks a team's history with only what the team knows: which builds work, which password the database accepts, what
 * visitors got, and what the commands show.
 */
final class TeamOracle {

    /** Evidence of which the leader must have taken notice: this many requests in a minute, this long ago. */
    private static final int CLEAR_EVIDENCE = 10;
    private static final long NOTICE_MILLIS = 40_000;
    private static final long MINUTE_MILLIS = 60_000;

    /** The kind of request that has caused a transaction. */
    enum Command {
        NONE, DEPLOYMENT, SECRET_UPDATE, STACK_ROLLBACK, STACK_ROLLBACK_TO, ABORT,
        /** With {@code --keep-content}, or as an explanation has advised. */
        SERVICE_ROLLBACK, SERVICE_ROLLBACK_TO,
        /** Without flags: it may also undo an update of content, or the last rollback. */
        EXACT_ROLLBACK, OTHER
    }

    private final Simulation simulation;
    private final SimulatedSite site;
    private final StringBuilder story = new StringBuilder();
    private final ReleaseOracle releases;
    private final HarmOracle harm = new HarmOracle();
    /** The broken revisions that were seen to fail all requests while the database ran. */
    private final Set<TaskSpec> failedSpecs = new HashSet<>();
    /** Their builds and passwords. */
    private final Set<SimulatedSite.Release> seenToFail = new HashSet<>();
    private final Set<String> dueMigrations = new HashSet<>();
    private final Set<String> startedMigrations = new HashSet<>();
    /** The revisions that ran with a wrong password, or that the team has left on purpose. */
    private final Set<Long> rightlyRejected = new HashSet<>();
    private final Set<Long> leftByRollback = new HashSet<>();
    /** The builds that have replaced a deployment's own before it completed, by the deployment's index. */
    private final Map<Long, String> updatesByHand = new HashMap<>();
    private List<String> pendingWarnings = List.of();
    private Command pendingCommand = Command.NONE;
    private List<Mutation> pendingMutations = List.of();

    TeamOracle(Simulation simulation, SimulatedSite site) {
        this.simulation = simulation;
        this.site = site;
        releases = new ReleaseOracle(simulation);
        site.setObserver(request -> releases.onRequest(request, site.works(request.release())));
        simulation.log().addListener(this::onApplied);
    }

    void log(String event) {
        story.append("%6d s  %s%n".formatted(simulation.timeline().now() / 1_000, event));
        simulation.trace().log(() -> "=== " + event);
    }

    /** Returns the team's commands and their effects, and then what Mure has recorded about the revisions. */
    String story() {
        StringBuilder text = new StringBuilder(story);
        ClusterState state = simulation.log().state();
        for (Revision revision : revisions(state)) {
            text.append("revision %d, %s:%s%s%s %s%n".formatted(revision.getNumber(),
                    SimulatedSite.release(state, revision), revision.getStable() ? " stable" : "",
                    revision.getRejected() ? " rejected" : "", revision.getServedWell() ? " served well" : "",
                    revision.getFailedRequests()));
        }
        return text.toString();
    }

    /** Announces the build that the next request names with {@code --to}. */
    void expectTarget(String build) {
        releases.expectTarget(build);
    }

    /** Announces the deployment that the next request names with {@code --to}. Its message is its build. */
    void expectTarget(StackDeployment deployment) {
        expectTarget(updatesByHand.getOrDefault(deployment.getRolloutIndex(), deployment.getMessage()));
    }

    /** Announces the transaction of a request. */
    void expect(Command command, List<Mutation> mutations, List<String> warnings) {
        pendingWarnings = warnings;
        pendingCommand = command;
        pendingMutations = mutations;
    }

    /**
     * @param state the state that the deployment has found
     * @param setsContent true if its files have content for the secret
     */
    void onDeployment(ClusterState state, String migration, List<String> warnings, boolean setsContent) {
        dueMigrations.add(migration);
        if (!setsContent && isContentRolledBack(state)) {
            Invariant.OLD_CONTENT_REPORTED.check(warnings.stream()
                    .anyMatch(warning -> warning.contains(SimulatedSite.SECRET + ", which was rolled back")),
                    "a deployment does not warn of content that was rolled back", warnings);
        }
    }

    /** Checks a cluster in which nothing is in progress. */
    void checkExplanations(ClusterState state, List<Explanation> problems) {
        boolean reported = problems.stream().anyMatch(
                problem -> problem.getCause().equals("file-outdated") && problem.getUrgency() != Urgency.URGENCY_NOTE);
        if (isContentRolledBack(state)) {
            Invariant.OLD_CONTENT_REPORTED.check(reported, "explain does not report content that was rolled back",
                    problems);
        }
    }

    private static boolean isContentRolledBack(ClusterState state) {
        String current = state.objectNamed(NamedObject.KindCase.SECRET, SimulatedSite.SECRET).orElseThrow().getId();
        Predicate<Revision> hasCurrent =
                revision -> revision.getTask().getContainer().getSecrets(0).getSecretId().equals(current);
        return !ObservedRollouts.isAnyStackChanging(state) && revisions(state).stream().anyMatch(hasCurrent)
                && state.serviceByName(SimulatedSite.WEB).flatMap(state::currentRevision).filter(hasCurrent).isEmpty();
    }

    private void onApplied(ClusterState before, ClusterState after, Transaction transaction) {
        Command command = Command.NONE;
        if (!pendingMutations.isEmpty() && transaction.getMutationsList().containsAll(pendingMutations)) {
            command = pendingCommand;
            pendingMutations = List.of();
        }
        for (String id : Invariants.changedTasks(transaction)) {
            after.task(id).filter(TaskStates::isRunning).ifPresent(task -> checkMigration(after, task));
        }
        Optional<Service> was = before.serviceByName(SimulatedSite.WEB);
        if (was.isEmpty()) {
            return;
        }
        Service web = after.serviceByName(SimulatedSite.WEB).orElseThrow();
        if (startsStackRollback(before, after, command)) {
            log("  the stack rolls back: " + SimulatedSite.deployment(after).getMessage());
        }
        if (web.getRevision() != was.get().getRevision()) {
            SimulatedSite.Release next = SimulatedSite.currentRelease(after).orElseThrow();
            log("  web " + (isRollingBack(after, web) ? "returns" : "moves") + " to revision " + web.getRevision()
                    + ", " + next);
            StackRollout deployment = SimulatedSite.deployment(before);
            if (deployment.getState() == RolloutState.ROLLOUT_STATE_UPDATING && command == Command.OTHER) {
                updatesByHand.put(deployment.getIndex(), next.build());
            } else if (deployment.getState() == RolloutState.ROLLOUT_STATE_UPDATING && command == Command.NONE) {
                updatesByHand.remove(deployment.getIndex());
            }
            leftByRollback.remove(web.getRevision());
            if (isRollingBack(after, web)) {
                leftByRollback.add(was.get().getRevision());
            }
            if (command == Command.EXACT_ROLLBACK) {
                Invariant.TARGET_NOT_BAD.check(!seenToFail.contains(next), "a failing release is the default target",
                        next);
            }
        }
        if (SimulatedSite.databaseVersion(after) != SimulatedSite.databaseVersion(before)) {
            log("  the database gets version " + SimulatedSite.databaseVersion(after));
        }
        releases.onApplied(before, after, command);
        harm.onApplied(before, after, transaction, command, pendingWarnings);
        checkRejections(before, after, command);
        checkPruning(before, after);
    }

    private void checkRejections(ClusterState before, ClusterState after, Command command) {
        SimulatedSite.Release left = SimulatedSite.currentRelease(before).orElseThrow();
        StackRollout deployment = SimulatedSite.deployment(after);
        boolean requested = EnumSet.range(Command.STACK_ROLLBACK, Command.EXACT_ROLLBACK).contains(command);
        // A deployment is rolled back as a whole, with what it has superseded and what was changed meanwhile.
        boolean withDeployment = deployment.getState() == RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED
                && !deployment.getFailedService().equals(SimulatedSite.WEB);
        boolean superseded = command == Command.DEPLOYMENT && ObservedRollouts.isAnyStackChanging(before);
        if (!site.works(left) || requested || withDeployment || superseded) {
            revisions(after).stream()
                    .filter(revision -> revision.getTask().getContainer().getImage().equals(left.build()))
                    .forEach(revision -> rightlyRejected.add(revision.getNumber()));
        } else if (releases.isSettled() && releases.isGood(left.build())
                && !ObservedRollouts.isAnyStackChanging(after)) {
            // The release has outlasted whatever could have rejected it.
            revisions(before).stream().filter(revision -> !revision.getRejected())
                    .forEach(revision -> rightlyRejected.remove(revision.getNumber()));
        }
        // By rule 1, a revision that a rollback creates for newer content shares the fate of its release.
        Service web = after.serviceByName(SimulatedSite.WEB).orElseThrow();
        if (isRollingBack(after, web) && before.revision(web.getId(), web.getRevision()).isEmpty()) {
            String build = SimulatedSite.currentRelease(after).orElseThrow().build();
            if (revisions(before).stream().anyMatch(revision -> rightlyRejected.contains(revision.getNumber())
                    && revision.getTask().getContainer().getImage().equals(build))) {
                rightlyRejected.add(web.getRevision());
            }
        }
        for (Revision revision : revisions(after)) {
            if (revision.getRejected()) {
                SimulatedSite.Release release = SimulatedSite.release(after, revision);
                Invariant.GOOD_RELEASE_NOT_REJECTED.check(
                        !site.works(release) || rightlyRejected.contains(revision.getNumber()),
                        "a good release is rejected", release);
            }
        }
    }

    static boolean isRollingBack(ClusterState state, Service service) {
        return state.rollout(service.getId()).filter(
                rollout -> ObservedRollouts.isRollback(rollout) && rollout.getToRevision() == service.getRevision())
                .isPresent();
    }

    static boolean startsStackRollback(ClusterState before, ClusterState after, Command command) {
        StackRollout was = SimulatedSite.deployment(before);
        StackRollout now = SimulatedSite.deployment(after);
        return ObservedRollouts.isRollback(now)
                && (!ObservedRollouts.isRollback(was) || was.getIndex() != now.getIndex()
                        || command == Command.STACK_ROLLBACK || command == Command.STACK_ROLLBACK_TO);
    }

    private void checkMigration(ClusterState state, Task task) {
        if (state.serviceByName(SimulatedSite.MIGRATE).filter(job -> job.getId().equals(task.getServiceId()))
                .isPresent() && startedMigrations.add(task.getId())) {
            String image = ObservedTasks.spec(state, task).getContainer().getImage();
            Invariant.MIGRATION_RUNS_ONCE.check(dueMigrations.remove(image), "a migration runs without a deployment",
                    image);
        }
    }

    /** Every history begins with a release that serves visitors. */
    private void checkPruning(ClusterState before, ClusterState after) {
        if (revisions(before).stream().anyMatch(old -> after.revision(old.getServiceId(), old.getNumber()).isEmpty())) {
            List<SimulatedSite.Release> retained =
                    revisions(after).stream().map(revision -> SimulatedSite.release(after, revision)).toList();
            Invariant.GOOD_RELEASE_RETAINED.check(retained.stream().anyMatch(site::hasServed),
                    "no retained release has served a visitor", retained);
            releases.checkRetained(retained.stream().map(SimulatedSite.Release::build).toList());
        }
    }

    static Collection<Revision> revisions(ClusterState state) {
        return state.serviceByName(SimulatedSite.WEB).<Collection<Revision>>map(web -> state.revisionsOf(web.getId()))
                .orElse(List.of());
    }

    /** Notes the releases that visitors have seen fail, and checks that none of them is stable. */
    void checkFailingReleases() {
        ClusterState state = simulation.log().state();
        List<SimulatedSite.Request> failures = failuresBefore(simulation.timeline().now() - NOTICE_MILLIS);
        Collection<Revision> revisions = revisions(state);
        for (Revision revision : revisions) {
            if (!failures.isEmpty() && failures.stream().filter(request -> request.revision() == revision.getNumber())
                    .count() >= CLEAR_EVIDENCE) {
                failedSpecs.add(revision.getTask());
                seenToFail.add(SimulatedSite.release(state, revision));
                // A rollback has decided already whether the release is bad or, by rule 4, only the content.
                if (!leftByRollback.contains(revision.getNumber())) {
                    releases.onSeenToFail(revision.getTask().getContainer().getImage());
                }
            }
        }
        for (Revision revision : revisions) {
            if (failedSpecs.contains(revision.getTask())) {
                Invariant.FAILING_RELEASE_NOT_STABLE.check(!revision.getStable() || revision.getRejected(),
                        "a failing release is stable", revision.getNumber());
            }
        }
    }

    /** Checks a deployment that has just completed. */
    void checkOutcome(StackView stack) {
        long end = simulation.timeline().now() - 10_000;
        SimulatedSite.Release release = SimulatedSite.currentRelease(simulation.log().state()).orElseThrow();
        if (failuresBefore(end).stream().filter(request -> request.release().equals(release)).count() >= 5) {
            Invariant.FAILURE_REPORTED.check(
                    stack.getServicesList().stream().anyMatch(service -> !service.getFailedRequests().isEmpty()),
                    "a failing release is reported as a success", release);
        }
    }

    /** Checks the release that an explanation's command has made current. */
    void checkRecommended(SimulatedSite.Release release) {
        Invariant.TARGET_NOT_BAD.check(!releases.wasSeenToFail(release.build()), "a failing release is recommended",
                release);
    }

    /**
     * Returns the requests that broken builds got in half a minute. Returns none if one of them shares a minute with an
     * outage of the database, because such a minute does not count.
     */
    private List<SimulatedSite.Request> failuresBefore(long endMillis) {
        long startMillis = endMillis - MINUTE_MILLIS / 2;
        if (site.databaseDownMillis() >= startMillis - MINUTE_MILLIS) {
            return List.of();
        }
        return site.lastTenMinutes().reversed().stream().takeWhile(request -> request.atMillis() > startMillis)
                .filter(request -> request.atMillis() <= endMillis && site.isBroken(request.release().build()))
                .toList();
    }
}
