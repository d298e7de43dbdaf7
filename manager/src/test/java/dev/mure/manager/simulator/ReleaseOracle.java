package dev.mure.manager.simulator;

import static dev.mure.manager.simulator.TeamOracle.check;

import dev.mure.manager.planning.service.RolloutStates;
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
    /** At the highest rate, more than the requests of a minute and a half. */
    private static final int SUCCESSES_TO_RECOVER = 200;

    /** The team's knowledge of one release. */
    private static final class Build {
        boolean ranForMonitorTime;
        boolean rolledBack;
        boolean seenToFail;
        /** The number of good responses that must follow before earlier errors no longer matter. */
        int doubt;
        long firstCurrentIndex = Long.MAX_VALUE;
        long lastCurrentIndex;
        final Set<Long> contents = new HashSet<>();

        boolean isGood() {
            return ranForMonitorTime && doubt == 0 && !isBad();
        }

        boolean isBad() {
            return rolledBack || seenToFail;
        }
    }

    /** The state that an update of only the content has found. */
    private record BeforeContentUpdate(long content, boolean settled, int doubt, boolean seenToFail) {}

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

    ReleaseOracle(Simulation simulation) {
        this.simulation = simulation;
    }

    void onRequest(SimulatedSite.Request request) {
        Build build = build(request.release().build());
        build.doubt = request.failed() ? SUCCESSES_TO_RECOVER : Math.max(0, build.doubt - 1);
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
        check(stackMayRollBack || command != Command.NONE, "rule 6: the stack rolls itself back twice", command);
        stackMayRollBack = false;
        // The command means a deployment, and whatever has followed it.
        long undone = firstIndexByDeployment.getOrDefault(index, index);
        boolean retried = command == Command.STACK_ROLLBACK
                && SimulatedSite.deployment(before).getState() == RolloutState.ROLLOUT_STATE_ROLLBACK_PAUSED;
        boolean namesTarget = command == Command.STACK_ROLLBACK_TO || (retried && stackChoice.isEmpty());
        stackChoice = Optional.of(choice(build -> build(build).firstCurrentIndex < undone)).filter(_ -> !namesTarget);
    }

    private void onUpdate(ClusterState state, Revision left, Revision next, Command command) {
        serviceMayRollBack = true;
        if (command != Command.SECRET_UPDATE) {
            contentUpdate = Optional.empty();
            rolledOutByRevision.put(next.getNumber(), rolledOut(left));
            build(image(next)).seenToFail |= SimulatedImage.of(image(next)) == SimulatedImage.CRASHES;
            return;
        }
        check(image(next).equals(image(left)), "rule 1: an update of the secret changes the release", image(next));
        Build build = build(image(left));
        contentUpdate = Optional.of(new BeforeContentUpdate(content(state, left), isSettled() && build.isGood(),
                build.doubt, build.seenToFail));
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
        check(serviceMayRollBack || byStack || command != Command.NONE, "rule 6: the service rolls itself back twice",
                image(next));
        if (endsUpdate && contentUpdate.filter(BeforeContentUpdate::settled).isPresent()) {
            check(sameRelease && content == contentUpdate.get().content(), "rule 4: more than the content is restored",
                    image(next));
        }
        boolean undoesContent = sameRelease && contentUpdate.isPresent() && endsUpdate;
        long rolledOut = rolledOutByRevision.getOrDefault(next.getNumber(), rolledOut(left));
        if (!undoesContent && command != Command.EXACT_ROLLBACK) {
            check(content >= rolledOut(left), "rule 3: a rollback brings old content back", image(next));
            check(content == rolledOut(left) || build(image(next)).contents.contains(content),
                    "rule 3: the content of a deployment outlasts its rollback", image(next));
            rolledOut = Math.max(rolledOut, rolledOut(left));
        }
        rolledOutByRevision.put(next.getNumber(), rolledOut);
        if (sameRelease) {
            // Rule 4: the release is as good as it was.
            contentUpdate.ifPresent(found -> {
                build(image(next)).seenToFail = found.seenToFail();
                if (found.settled()) {
                    build(image(next)).doubt = found.doubt();
                }
            });
        } else {
            if (byStack) {
                stackChoice.ifPresent(choice -> checkTarget(choice, image(next)));
            } else if (endsUpdate || command == Command.SERVICE_ROLLBACK) {
                checkTarget(choice(build -> !build.equals(image(left))), image(next));
            }
            build(image(left)).rolledBack = true;
            build(image(left)).ranForMonitorTime = false;
            build(image(next)).rolledBack = false;
        }
        contentUpdate = Optional.empty();
        serviceMayRollBack = false;
    }

    private Choice choice(Predicate<String> eligible) {
        return new Choice(builds.keySet().stream().filter(eligible).filter(image -> build(image).isGood()).toList(),
                builds.keySet().stream().filter(image -> build(image).isBad()).toList());
    }

    private void checkTarget(Choice choice, String target) {
        for (String good : choice.good()) {
            check(!choice.bad().contains(target), "rule 2: a rollback returns to a bad release",
                    target + " instead of " + good);
            check(build(good).lastCurrentIndex <= build(target).lastCurrentIndex,
                    "rule 3: a rollback skips the last good release", good);
        }
    }

    private static boolean runsEverywhere(ClusterState state, Service web) {
        List<Task> tasks = state.tasksOfService(web.getId()).stream().filter(TaskStates::isDesired).toList();
        return tasks.size() == web.getReplicated().getReplicas() && tasks.stream().allMatch(TaskStates::isRunning)
                && state.rollout(web.getId())
                        .filter(rollout -> RolloutStates.isInProgress(rollout) || RolloutStates.isPaused(rollout))
                        .isEmpty();
    }

    private boolean isSettled() {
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
