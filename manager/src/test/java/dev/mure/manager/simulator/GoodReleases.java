package dev.mure.manager.simulator;

import dev.mure.manager.operations.service.ControlRollout;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ControlRolloutRequest;
import dev.mure.v1.ResumeRollout;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.Task;
import dev.mure.v1.UpdateConfig;
import java.util.List;

/** Simulates a user who, once a history has converged, gives each service a new image that works. */
final class GoodReleases {
    /** Above the tags of all earlier updates. */
    private static final int TAG = 2_000;
    private static final long STEP_MILLIS = 5_000;
    /** Beyond the progress deadline, so that an update which is stuck has paused. */
    private static final long TIMEOUT_MILLIS = 15 * 60_000;
    private static final long STABLE_MILLIS = 15_000;

    private final Simulation simulation;

    GoodReleases(Simulation simulation) {
        this.simulation = simulation;
    }

    void releaseAll() {
        for (String id : state().services().stream().map(Service::getId).toList()) {
            if (state().service(id).filter(service -> GoodReleaseOracle.fitsInPlace(state(), service)).isPresent()) {
                release(id);
            }
        }
    }

    private void release(String id) {
        simulation.trace().log(() -> "=== a good release of " + id);
        simulation.updateIfAccepted(id, spec -> {
            change(spec);
            if (spec.hasGlobal()) {
                excludeNode(id, spec);
            }
        });
        simulation.advance(STEP_MILLIS);
        for (long waited = 0; waited < TIMEOUT_MILLIS && isUnderWay(id); waited += STEP_MILLIS) {
            if (ObservedRollouts.isHeld(state().rollout(id).orElseThrow())) {
                simulation.request(new ControlRollout(ControlRolloutRequest.newBuilder().setService(id)
                        .setResume(ResumeRollout.getDefaultInstance()).build()));
            }
            simulation.advance(STEP_MILLIS);
        }
        simulation.advance(STABLE_MILLIS);
        state().service(id).filter(service -> !service.getRemoved())
                .ifPresent(service -> GoodReleaseOracle.check(state(), service, SimulatedImage.GOOD.tagged(TAG)));
    }

    /** Keeps the parallelism and the budget, and drops the stages and the short deadlines. */
    private void change(ServiceSpec.Builder spec) {
        spec.getTaskBuilder().getContainerBuilder().setImage(SimulatedImage.GOOD.tagged(TAG));
        // An explicit start-first needs room for a second task, so it may not fit where the old release runs.
        boolean stopsFirst = spec.getUpdate().getOrder() == UpdateConfig.Order.STOP_FIRST;
        spec.setUpdate(
                UpdateConfig.newBuilder().setOrder(stopsFirst ? UpdateConfig.Order.STOP_FIRST : UpdateConfig.Order.AUTO)
                        .setParallelism(spec.getUpdate().getParallelism()).setNoJudge(true)
                        .setFailureAction(UpdateConfig.FailureAction.PAUSE));
    }

    /** Random updates rarely get as far as giving up a node. */
    private void excludeNode(String id, ServiceSpec.Builder spec) {
        List<String> nodes = state().tasksOfService(id).stream()
                .filter(task -> ObservedTasks.isAvailable(state(), task) && ObservedTasks.hasUsableNode(state(), task))
                .map(Task::getNodeId).distinct().toList();
        if (nodes.size() > 1 && simulation.random().nextInt(4) > 0) {
            spec.getTaskBuilder().getPlacementBuilder().addConstraints("node.id!=" + nodes.getFirst());
        }
    }

    private boolean isUnderWay(String id) {
        return state().rollout(id)
                .filter(rollout -> ObservedRollouts.isInProgress(rollout) || ObservedRollouts.isHeld(rollout))
                .isPresent();
    }

    private ClusterState state() {
        return simulation.log().state();
    }
}
