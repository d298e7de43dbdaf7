package dev.mure.manager.simulator;

import dev.mure.manager.simulator.TeamOracle.Command;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Revision;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Checks the web service against rules 1 to 4 and 6 of the manual's section on rolling back. Every build is deployed
 * once, so it stands for a release. Managers notice things with a delay, so a release may be neither surely good nor
 * surely bad.
 */
final class ReleaseOracle {

    /** The monitor time, with a margin. */
    private static final long MONITOR_MILLIS = 15_000;
    /** A minute of good responses clears a failure. The rest is a margin. */
    private static final long RECOVERY_MILLIS = 90_000;
    /** The time between two requests at the lowest rate. */
    private static final long MAX_REQUEST_GAP_MILLIS = 2_000;

    /** The team's knowledge of one release. */
    private static final class Build {
        boolean ranForMonitorTime;
        boolean rolledBack;
        boolean seenToFail;
        /** The time for which good responses must follow before earlier errors no longer matter. */
        long doubtMillis;
        long firstCurrentIndex = Long.MAX_VALUE;
        long lastCurrentIndex;
        final Set<Long> contents = new HashSet<>();

        boolean isGood() {
            return ranForMonitorTime && doubtMillis == 0 && !isBad();
        }

        boolean isBad() {
            return rolledBack || seenToFail;
        }
    }

    /** The state that an update of only the content has found. */
    private record BeforeContentUpdate(long content, boolean settled, long doubtMillis, boolean seenToFail) {}

    /** The builds that are surely good or bad when a rollback chooses its target. */
    private record Choice(List<String> good, List<String> bad) {}

    private final Simulation simulation;
    private final Map<String, Build> builds = new TreeMap<>();
    /** The content that {@code secret update} had rolled out while each revision was current. */
    private final Map<Long, Long> rolledOutByRevision = new HashMap<>();
    /** A deployment that supersedes unfinished ones began with the first of them. */
    private final Map<Long, Long> firstIndexByDeployment = new HashMap<>();
    private Optional<BeforeContentUpdate> contentUpdate = Optional.empty();
    private Optional<Choice> stackChoice = Optional.empty();
    private boolean serviceMayRollBack;
    private boolean stackMayRollBack;
    private long unsettledMillis;
    private long lastRequestMillis;
    private String namedTarget = "";
    private String namedStackTarget = "";
    /** The build that the service's last change has left, if that was a rollback by hand. */
    private String undoTarget = "";

    ReleaseOracle(Simulation simulation) {
        this.simulation = simulation;
    }

    /** @param works true if only an outage of the database can fail the request, which is not the release's fault */
    void onRequest(SimulatedSite.Request request, boolean works) {
        Build build = build(request.release().build());
        if (!works) {
            build.doubtMillis = RECOVERY_MILLIS;
        } else if (!request.failed()) {
            long servedMillis = Math.min(MAX_REQUEST_GAP_MILLIS, request.atMillis() - lastRequestMillis);
            build.doubtMillis = Math.max(0, build.doubtMillis - servedMillis);
        }
        lastRequestMillis = request.atMillis();
    }

    void expectTarget(String build) {
        namedTarget = build;
    }

    boolean isGood(String build) {
        return build(build).isGood();
    }

    /** Checks that a good release is pruned only in favor of a later one that is not bad. */
    void checkRetained(List<String> retained) {
        for (String good : choice(_ -> true).good()) {
            boolean covered = retained.stream().map(this::build)
                    .anyMatch(other -> !other.isBad() && other.lastCurrentIndex >= build(good).lastCurrentIndex);
            Invariant.GOOD_RELEASE_RETAINED.check(covered, "the last good release is pruned", good, retained);
        }
    }

    void onSeenToFail(String build) {
        build(build).seenToFail = true;
    }

    boolean wasSeenToFail(String build) {
        return build(build).seenToFail;
    }

    void onApplied(ClusterState before, ClusterState after, Command command) {
        Service was = before.serviceByName(SimulatedSite.WEB).orElseThrow();
        Service web = after.serviceByName(SimulatedSite.WEB).orElseThrow();
        Revision left = before.currentRevision(was).orElseThrow();
        if (!runsEverywhere(before, was)) {
            unsettledMillis = simulation.timeline().now();
        }
        Build current = build(image(left));
        current.ranForMonitorTime |= isSettled();
        current.firstCurrentIndex = Math.min(current.firstCurrentIndex, before.index());
        current.lastCurrentIndex = before.index();
        current.contents.add(content(before, left));
        rolledOutByRevision.putIfAbsent(left.getNumber(), content(before, left));
        onStackChanged(before, after, command);
        if (web.getRevision() == was.getRevision()) {
            return;
        }
        Revision next = after.currentRevision(web).orElseThrow();
        if (TeamOracle.isRollingBack(after, web)) {
            onRollback(before, after, left, next, command);
        } else {
            onUpdate(after, left, next, command);
        }
        unsettledMillis = simulation.timeline().now();
    }

    private void onStackChanged(ClusterState before, ClusterState after, Command command) {
        stackMayRollBack |= command == Command.DEPLOYMENT;
        long index = SimulatedSite.deployment(after).getIndex();
        if (command == Command.DEPLOYMENT
                && SimulatedSite.deployment(before).getState() == RolloutState.ROLLOUT_STATE_UPDATING) {
            long superseded = SimulatedSite.deployment(before).getIndex();
            firstIndexByDeployment.put(index, firstIndexByDeployment.getOrDefault(superseded, superseded));
        }
        if (!TeamOracle.startsStackRollback(before, after, command)) {
            return;
        }
        Invariant.ROLLS_BACK_ONCE.check(stackMayRollBack || command != Command.NONE,
                "the stack rolls itself back twice", command);
        stackMayRollBack = false;
        if (command == Command.STACK_ROLLBACK_TO) {
            namedStackTarget = namedTarget;
        }
        // The command means a deployment, and whatever has followed it.
        long undone = firstIndexByDeployment.getOrDefault(index, index);
        boolean retried = command == Command.STACK_ROLLBACK
                && SimulatedSite.deployment(before).getState() == RolloutState.ROLLOUT_STATE_ROLLBACK_PAUSED;
        boolean namesTarget = command == Command.STACK_ROLLBACK_TO || (retried && stackChoice.isEmpty());
        stackChoice = Optional.of(choice(build -> build(build).firstCurrentIndex < undone)).filter(_ -> !namesTarget);
    }

    private void onUpdate(ClusterState state, Revision left, Revision next, Command command) {
        serviceMayRollBack = true;
        undoTarget = "";
        if (command != Command.SECRET_UPDATE) {
            contentUpdate = Optional.empty();
            rolledOutByRevision.put(next.getNumber(), rolledOut(left));
            build(image(next)).seenToFail |= SimulatedImage.of(image(next)) == SimulatedImage.CRASHES;
            return;
        }
        Invariant.ROTATION_KEEPS_RELEASE.check(image(next).equals(image(left)),
                "an update of the secret changes the release", image(next));
        Build build = build(image(left));
        contentUpdate = Optional.of(new BeforeContentUpdate(content(state, left), isSettled() && build.isGood(),
                build.doubtMillis, build.seenToFail));
        for (Revision revision : state.revisionsOf(next.getServiceId())) {
            if (content(state, revision) == content(state, next)) {
                rolledOutByRevision.put(revision.getNumber(), content(state, next));
            }
        }
    }

    private void onRollback(ClusterState before, ClusterState after, Revision left, Revision next, Command command) {
        boolean byStack = !SimulatedSite.deployment(before).equals(SimulatedSite.deployment(after));
        boolean endsUpdate = !byStack && (command == Command.NONE || command == Command.ABORT);
        boolean sameRelease = image(left).equals(image(next));
        long content = content(after, next);
        Invariant.ROLLS_BACK_ONCE.check(serviceMayRollBack || byStack || command != Command.NONE,
                "the service rolls itself back twice",
                image(next));
        if (endsUpdate && contentUpdate.filter(BeforeContentUpdate::settled).isPresent()) {
            Invariant.ONLY_CONTENT_RESTORED.check(sameRelease && content == contentUpdate.get().content(),
                    "more than the content is restored",
                    image(next));
        }
        boolean undoesContent = sameRelease && contentUpdate.isPresent() && endsUpdate;
        long rolledOut = rolledOutByRevision.getOrDefault(next.getNumber(), rolledOut(left));
        if (!undoesContent && !(sameRelease && command == Command.EXACT_ROLLBACK)) {
            Invariant.ROLLBACK_KEEPS_CONTENT.check(content >= rolledOut(left), "a rollback brings old content back",
                    image(next));
            Invariant.ROLLBACK_KEEPS_CONTENT.check(
                    content == rolledOut(left) || build(image(next)).contents.contains(content),
                    "the content of a deployment outlasts its rollback", image(next));
            rolledOut = Math.max(rolledOut, rolledOut(left));
        }
        rolledOutByRevision.put(next.getNumber(), rolledOut);
        if (sameRelease) {
            // Rule 4: the release is as good as it was.
            contentUpdate.ifPresent(found -> {
                build(image(next)).seenToFail = found.seenToFail();
                if (found.settled()) {
                    build(image(next)).doubtMillis = found.doubtMillis();
                }
            });
        } else {
            checkTarget(byStack, command, image(left), image(next));
            build(image(left)).rolledBack = true;
            build(image(left)).ranForMonitorTime = false;
            build(image(next)).rolledBack = false;
        }
        contentUpdate = Optional.empty();
        serviceMayRollBack = false;
        undoTarget = byStack || endsUpdate ? "" : image(left);
    }

    private Choice choice(Predicate<String> eligible) {
        return new Choice(builds.keySet().stream().filter(eligible).filter(image -> build(image).isGood()).toList(),
                builds.keySet().stream().filter(image -> build(image).isBad()).toList());
    }

    private void checkTarget(boolean byStack, Command command, String left, String target) {
        if (byStack ? stackChoice.isEmpty() : command == Command.SERVICE_ROLLBACK_TO) {
            String named = byStack ? namedStackTarget : namedTarget;
            Invariant.NAMED_TARGET.check(target.equals(named), "a rollback misses the release that --to names", target,
                    named);
            return;
        }
        if (command == Command.EXACT_ROLLBACK && target.equals(undoTarget)) {
            return; // As in Docker, a second rollback undoes the first.
        }
        Choice choice = byStack ? stackChoice.orElseThrow() : choice(build -> !build.equals(left));
        // Without a good release, a stack still undoes its deployment, whereas a service stays as it is.
        if (!choice.bad().isEmpty() && !(byStack && choice.good().isEmpty())) {
            Invariant.TARGET_NOT_BAD.check(!choice.bad().contains(target), "a rollback returns to a bad release",
                    target, choice);
        }
        for (String good : choice.good()) {
            Invariant.LAST_GOOD_RELEASE.check(build(good).lastCurrentIndex <= build(target).lastCurrentIndex,
                    "a rollback skips the last good release", good, target);
        }
    }

    private static boolean runsEverywhere(ClusterState state, Service web) {
        List<Task> tasks = state.tasksOfService(web.getId()).stream().filter(TaskStates::isDesired).toList();
        return tasks.size() == web.getReplicated().getReplicas() && tasks.stream().allMatch(TaskStates::isRunning)
                && state.rollout(web.getId())
                        .filter(rollout -> ObservedRollouts.isInProgress(rollout) || ObservedRollouts.isPaused(rollout))
                        .isEmpty();
    }

    boolean isSettled() {
        return simulation.timeline().now() - unsettledMillis > MONITOR_MILLIS;
    }

    private long rolledOut(Revision revision) {
        return Objects.requireNonNull(rolledOutByRevision.get(revision.getNumber()));
    }

    private Build build(String image) {
        return builds.computeIfAbsent(image, _ -> new Build());
    }

    private static String image(Revision revision) {
        return revision.getTask().getContainer().getImage();
    }

    /** Returns a number for the revision's version of the secret. Later versions have higher ones. */
    private static long content(ClusterState state, Revision revision) {
        return state.object(revision.getTask().getContainer().getSecrets(0).getSecretId()).orElseThrow().getMeta()
                .getCreatedVersion();
    }
}
