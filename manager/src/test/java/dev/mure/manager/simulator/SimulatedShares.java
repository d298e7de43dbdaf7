package dev.mure.manager.simulator;

import com.google.protobuf.util.Durations;
import dev.mure.manager.state.spec.PersistentData;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Domain;
import dev.mure.v1.RequestCounts;
import dev.mure.v1.RequestsCounted;
import dev.mure.v1.RevisionRequests;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.Share;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;

/**
 * Gives services domains and share stages in every fourth history, and sends requests to their tasks, which the real
 * judge scores. Checks that a share stage retains an old task, and one with a wait ends only with its verdict. Uses its
 * own random source, so that other histories do not depend on it.
 */
final class SimulatedShares {

    private final Random random;
    private final boolean enabled;
    /** The counters of the only node that gets requests, by service id and revision. */
    private final Map<String, RevisionRequests.Builder> counters = new TreeMap<>();

    SimulatedShares(long seed) {
        enabled = seed % 4 == 3;
        random = new Random(seed * 31);
    }

    /** Usually gives the service a domain, and then usually replaces its stages with shares. */
    void randomize(Service.Builder service) {
        if (!enabled || service.hasJob()) {
            return;
        }
        service.getEndpointBuilder().clearDomains();
        if (random.nextInt(8) == 0) {
            return;
        }
        service.getEndpointBuilder().addDomainsBuilder().setName(service.getId() + ".test").setTarget(80)
                .setTls(Domain.Tls.OFF);
        UpdateConfig.Builder update = service.getUpdateBuilder().setNoJudge(random.nextInt(8) == 0);
        if (random.nextInt(4) > 0) {
            update.clearCanary().clearPauseAfter().clearCanaryWait();
            for (int percent = 1 + random.nextInt(60); percent < 100; percent += 1 + random.nextInt(90)) {
                update.addShares(Share.newBuilder().setPercent(percent));
            }
            if (random.nextInt(3) > 0) {
                update.getCanaryWaitBuilder().setSeconds(1 + random.nextInt(4));
            }
        }
    }

    /** Favors single replicas, whose slot runs both revisions. */
    int replicas(int proposed) {
        return enabled && random.nextBoolean() ? 1 : proposed;
    }

    boolean isEnabled() {
        return enabled;
    }

    /** Sends requests to every running task, and returns the node's response, which is sometimes missing. */
    Map<String, RequestsCounted> count(ClusterState state) {
        state.tasks().stream().filter(task -> ObservedTasks.isServing(state, task)).forEach(this::sendRequests);
        RequestsCounted.Builder response = RequestsCounted.newBuilder();
        counters.values().forEach(response::addRevisions);
        return random.nextInt(8) == 0 ? Map.of() : Map.of("node", response.build());
    }

    /** Returns the share of its requests that a revision fails. */
    static double errorRate(String serviceId, long revision) {
        return switch (Math.floorMod(serviceId.hashCode() + revision, 6)) {
            case 0 -> 0.5;
            case 2, 3 -> 1;
            default -> 0;
        };
    }

    private void sendRequests(Task task) {
        RevisionRequests.Builder counter = counters.computeIfAbsent(task.getServiceId() + "/" + task.getRevision(),
                _ -> RevisionRequests.newBuilder().setServiceId(task.getServiceId()).setRevision(task.getRevision()));
        int requests = random.nextInt(100);
        RequestCounts.Builder counts = counter.getJudgedBuilder();
        counts.setRequests(counts.getRequests() + requests)
                .setErrors(counts.getErrors() + (long) (requests * errorRate(task.getServiceId(), task.getRevision())));
        counter.setTotal(counts).setLastTenMinutes(counts);
    }

    /** Checks a transaction that no user requested. */
    static void check(ClusterState before, ClusterState after) {
        for (Service service : after.services()) {
            Optional<Rollout> previous = before.rollout(service.getId());
            Optional<Rollout> rollout =
                    after.rollout(service.getId()).filter(update -> update.getToRevision() == service.getRevision());
            if (rollout.isEmpty() || service.getRemoved()) {
                continue;
            }
            if (previous.filter(update -> update.getToRevision() == service.getRevision()
                    && update.getPassedShares() < rollout.get().getPassedShares()).isPresent()) {
                checkPassed(after, service, rollout.get());
            }
            if (ObservedRollouts.hasSharesAhead(rollout.get())) {
                checkOldTaskRetained(before, after, service);
            }
            if (previous.filter(update -> update.getToRevision() == service.getRevision()
                    && ObservedRollouts.hasSharesAhead(update)).isPresent()) {
                checkScaleDown(before, after, service);
            }
        }
    }

    private static void checkPassed(ClusterState state, Service service, Rollout rollout) {
        Invariant.STAGE_NEEDS_VERDICT.check(Durations.toMillis(rollout.getPolicy().getCanaryWait()) > 0,
                "a stage without a wait passes by itself", rollout);
        if (service.getEndpoint().getDomainsCount() > 0 && !rollout.getPolicy().getNoJudge()) {
            Invariant.STAGE_NEEDS_VERDICT.check(rollout.getVerdict().getStage() == rollout.getPassedShares(),
                    "the verdict is about another stage", rollout);
            Invariant.STAGE_NEEDS_VERDICT.check(
                    state.clockMillis() - state.cluster().orElseThrow().getLeaderSinceClockMillis() >= Durations
                            .toMillis(rollout.getPolicy().getCanaryWait()),
                    "the leader has not judged for the whole wait", rollout);
        }
    }

    private static void checkScaleDown(ClusterState before, ClusterState after, Service service) {
        List<Task> oldTasks = oldTasksThatServed(before, after, service);
        boolean allRemoved = oldTasks.stream().allMatch(task -> TaskStates.isRunning(task)
                && !ObservedTasks.isLost(after, task)
                && task.getDesired().getState() == TaskState.TASK_STATE_REMOVE);
        if (!oldTasks.isEmpty() && service.getReplicated().getReplicas() > 0) {
            Invariant.STAGE_KEEPS_OLD_TASK.check(!allRemoved, "a scale-down removes the last old task", oldTasks);
        }
    }

    /** The last old task may fail or have to leave its node, but the rollout never stops it. */
    private static void checkOldTaskRetained(ClusterState before, ClusterState after, Service service) {
        ObservedRelease current = new ObservedRelease(after, service);
        List<Task> oldTasks = oldTasksThatServed(before, after, service);
        boolean allReplaced = oldTasks.stream()
                .allMatch(task -> TaskStates.isRunning(task) && !ObservedTasks.isLost(after, task)
                        && task.getDesired().getState() == TaskState.TASK_STATE_SHUTDOWN
                        && !ObservedTasks.hasLeft(after, task.getNodeId())
                        && after.tasksOfSlot(service.getId(), task.getSlot()).stream()
                                .filter(TaskStates::isDesired).allMatch(current::isUpToDate)
                        && !isPredecessorServing(after, task));
        boolean hasData = PersistentData.isUsedBy(after.currentRevision(service).orElseThrow().getTask());
        boolean moved = oldTasks.stream().anyMatch(task -> ObservedVolumes.moveThatStops(after, task).isPresent());
        if (!oldTasks.isEmpty() && !hasData && !moved) {
            Invariant.STAGE_KEEPS_OLD_TASK.check(!allReplaced, "the last old task stops", oldTasks);
        }
    }

    /** If an update returns to the spec of a predecessor that still serves, the unfinished swap is cancelled. */
    private static boolean isPredecessorServing(ClusterState state, Task task) {
        return state.task(task.getPredecessorId()).filter(predecessor -> ObservedTasks.isServing(state, predecessor))
                .isPresent();
    }

    private static List<Task> oldTasksThatServed(ClusterState before, ClusterState after, Service service) {
        ObservedRelease current = new ObservedRelease(after, service);
        return before.tasksOfService(service.getId()).stream()
                .filter(task -> !current.isUpToDate(task) && ObservedTasks.isAvailable(before, task))
                .flatMap(task -> after.task(task.getId()).stream())
                .toList();
    }
}
