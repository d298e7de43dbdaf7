package dev.mure.manager.simulator;

import dev.mure.manager.operations.stack.StackDecisions;
import dev.mure.manager.planning.RolloutStates;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.StackView;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.Transaction;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Checks a team's history with only what the team knows: which builds work, which password the database accepts, what
 * visitors got, and what the commands show.
 */
final class TeamOracle {

    /** Evidence of which the leader must have taken notice: this many requests in a minute, this long ago. */
    private static final int CLEAR_EVIDENCE = 10;
    private static final long NOTICE_MILLIS = 40_000;
    private static final long MINUTE_MILLIS = 60_000;

    private final Simulation simulation;
    private final SimulatedSite site;
    private final StringBuilder story = new StringBuilder();
    /** The broken releases that were seen to fail all requests while the database ran. */
    private final Set<SimulatedSite.Release> seenToFail = new HashSet<>();
    /** Their specs. Mure does not compare versions of a secret, so the same password may get a second chance. */
    private final Set<TaskSpec> failedSpecs = new HashSet<>();
    private final Set<String> dueMigrations = new HashSet<>();
    private final Set<String> startedMigrations = new HashSet<>();
    /** The revisions that ran with a wrong password, or that the team has left on purpose. */
    private final Set<Long> rightlyRejected = new HashSet<>();
    private final Set<String> supersededBuilds = new HashSet<>();
    private String lastDeployedBuild = "";
    /** The passwords that the last deployment may have found, unless the secret has been updated since. */
    private final Set<String> passwordsBeforeDeployment = new HashSet<>();
    /** The passwords that the team has brought back by hand since its last update of the secret. */
    private final Set<String> restoredPasswords = new HashSet<>();
    private boolean rotating;
    private boolean lastChangeWasRotation;
    private boolean rollingBackService;
    private boolean rollbackRequested;
    private boolean targetChosen;

    TeamOracle(Simulation simulation, SimulatedSite site) {
        this.simulation = simulation;
        this.site = site;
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

    void onDeployment(String build, String migration) {
        dueMigrations.add(migration);
        ClusterState state = simulation.log().state();
        if (StackDecisions.isAnyInProgress(state)) {
            // A deployment that supersedes another is rolled back together with it.
            supersededBuilds.add(lastDeployedBuild);
        } else {
            passwordsBeforeDeployment.clear();
            SimulatedSite.currentRelease(state).ifPresent(found -> passwordsBeforeDeployment.add(found.password()));
        }
        lastDeployedBuild = build;
        rollbackRequested = false;
        targetChosen = false;
    }

    void onStackRollback(boolean withTarget) {
        rollbackRequested = true;
        // A rollback that is in progress keeps its target.
        targetChosen |= withTarget;
    }

    void duringServiceRollback(boolean withTarget, Runnable command) {
        boolean stackTargetChosen = targetChosen;
        rollingBackService = true;
        targetChosen = withTarget;
        command.run();
        rollingBackService = false;
        targetChosen = stackTargetChosen;
        ClusterState state = simulation.log().state();
        SimulatedSite.currentRelease(state).ifPresent(restored -> restoredPasswords.add(restored.password()));
        if (StackDecisions.isAnyInProgress(state)) {
            // The team has undone its rotation, perhaps before the deployment has reached the service.
            SimulatedSite.currentRelease(state).ifPresent(found -> passwordsBeforeDeployment.add(found.password()));
        }
    }

    void duringRotation(Runnable command) {
        rotating = true;
        restoredPasswords.clear();
        passwordsBeforeDeployment.clear();
        command.run();
        rotating = false;
    }

    private void onApplied(ClusterState before, ClusterState after, Transaction transaction) {
        for (String id : Invariants.changedTasks(transaction)) {
            after.task(id).filter(TaskStates::isRunning).ifPresent(task -> checkMigration(after, task));
        }
        Optional<Service> was = before.serviceByName(SimulatedSite.WEB);
        if (was.isEmpty()) {
            return;
        }
        Service web = after.serviceByName(SimulatedSite.WEB).orElseThrow();
        SimulatedSite.Release left = SimulatedSite.currentRelease(before).orElseThrow();
        if (!site.works(left) || rollingBackService || rollbackRequested) {
            after.revisionsOf(web.getId()).stream()
                    .filter(revision -> SimulatedSite.release(after, revision).build().equals(left.build()))
                    .forEach(revision -> rightlyRejected.add(revision.getNumber()));
        }
        if (web.getRevision() != was.get().getRevision()) {
            onRevisionChanged(after, web, left);
        }
        for (Revision revision : after.revisionsOf(web.getId())) {
            SimulatedSite.Release release = SimulatedSite.release(after, revision);
            check(!revision.getRejected() || !site.works(release) || rightlyRejected.contains(revision.getNumber())
                    || supersededBuilds.contains(release.build()), "rule 3: a good release is rejected", release);
        }
    }

    private void onRevisionChanged(ClusterState state, Service web, SimulatedSite.Release left) {
        SimulatedSite.Release next = SimulatedSite.currentRelease(state).orElseThrow();
        boolean rollback = state.rollout(web.getId())
                .filter(rollout -> RolloutStates.isRollback(rollout) && rollout.getToRevision() == web.getRevision())
                .isPresent();
        log("  web " + (rollback ? "returns" : "moves") + " to revision " + web.getRevision() + ", " + next);
        boolean undoesRotation = lastChangeWasRotation && !rollbackRequested && next.build().equals(left.build());
        if (!rotating && !rollingBackService && !undoesRotation && left.password().equals(site.acceptedPassword())
                && rollback) {
            // Until the new password has worked, nothing tells Mure that the team was wrong to undo its rotation.
            boolean staysUndone = restoredPasswords.contains(next.password()) && !site.hasServedWith(left.password());
            check(next.password().equals(left.password()) || staysUndone
                    || passwordsBeforeDeployment.contains(next.password()),
                    "rule 1: a rollback brings back an old password", next);
        }
        if (rollback && !targetChosen && hasWorkingRelease(state)) {
            check(!seenToFail.contains(next), "rule 2: a failing release is the default target", next);
        }
        lastChangeWasRotation = rotating;
        rollbackRequested &= !rotating;
    }

    private void checkMigration(ClusterState state, Task task) {
        if (state.serviceByName(SimulatedSite.MIGRATE).filter(job -> job.getId().equals(task.getServiceId()))
                .isPresent() && startedMigrations.add(task.getId())) {
            String image = CapacityInvariant.spec(state, task).getContainer().getImage();
            check(dueMigrations.remove(image), "rule 3: a migration runs without a deployment", image);
        }
    }

    /** True if a retained revision has a build that has served visitors. */
    boolean hasWorkingRelease(ClusterState state) {
        return revisions(state).stream().anyMatch(revision -> site.hasServed(SimulatedSite.release(state, revision)));
    }

    private static Collection<Revision> revisions(ClusterState state) {
        return state.serviceByName(SimulatedSite.WEB).<Collection<Revision>>map(web -> state.revisionsOf(web.getId()))
                .orElse(List.of());
    }

    /** Notes the releases that visitors have seen fail, and checks that none of them is stable. */
    void checkFailingReleases() {
        ClusterState state = simulation.log().state();
        long end = simulation.timeline().now() - NOTICE_MILLIS;
        if (site.databaseDownMillis() < end - 3 * MINUTE_MILLIS) {
            List<SimulatedSite.Request> failures = failuresBefore(end);
            for (Revision revision : revisions(state)) {
                if (failures.stream().filter(request -> request.revision() == revision.getNumber())
                        .count() >= CLEAR_EVIDENCE) {
                    seenToFail.add(SimulatedSite.release(state, revision));
                    failedSpecs.add(revision.getTask());
                }
            }
        }
        for (Revision revision : revisions(state)) {
            check(!revision.getStable() || revision.getRejected() || !failedSpecs.contains(revision.getTask()),
                    "rule 2: a failing release is stable", SimulatedSite.release(state, revision));
        }
    }

    /** Checks a deployment that has just completed. */
    void checkOutcome(StackView stack) {
        long end = simulation.timeline().now() - 10_000;
        SimulatedSite.Release release = SimulatedSite.currentRelease(simulation.log().state()).orElseThrow();
        boolean failed = site.databaseDownMillis() < end - 3 * MINUTE_MILLIS
                && failuresBefore(end).stream().filter(request -> request.release().equals(release)).count() >= 5;
        check(!failed || stack.getServicesList().stream().anyMatch(service -> !service.getFailedRequests().isEmpty()),
                "rule 2: a failing release is reported as a success", release);
    }

    /** Checks the release that an explanation's command has made current. */
    void checkRecommended(SimulatedSite.Release release) {
        check(!seenToFail.contains(release), "rule 2: a failing release is recommended", release);
    }

    /** Returns the requests that broken builds got in half a minute. */
    private List<SimulatedSite.Request> failuresBefore(long endMillis) {
        return site.lastTenMinutes().stream().filter(request -> request.atMillis() > endMillis - MINUTE_MILLIS / 2
                && request.atMillis() <= endMillis && site.isBroken(request.release().build())).toList();
    }

    static void check(boolean holds, String rule, Object subject) {
        if (!holds) {
            throw new AssertionError(rule + "\n" + subject);
        }
    }
}
