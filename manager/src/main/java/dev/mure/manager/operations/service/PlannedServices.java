package dev.mure.manager.operations.service;

import dev.mure.manager.planning.storage.location.VolumeClient;
import dev.mure.manager.state.spec.BindSources;
import dev.mure.manager.state.spec.MountWriters;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.NamedObject;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import dev.mure.v1.StackStep;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The services as they will be once a stack's deployment has finished, with fresh classes. An instance serves one
 * snapshot of the state.
 */
final class PlannedServices {

    private final ClusterState state;
    private final Map<String, StackStep> steps = new HashMap<>();
    private final Map<String, List<String>> pendingBySource = new HashMap<>();
    private final Map<String, Optional<VolumeClient>> byName = new HashMap<>();

    /** @param stack the stack whose deployment counts, if any does */
    PlannedServices(ClusterState state, Optional<String> stack) {
        this.state = state;
        stack.flatMap(name -> state.objectNamed(NamedObject.KindCase.STACK, name))
                .map(record -> record.getStack().getRollout())
                .filter(rollout -> rollout.getState() == RolloutState.ROLLOUT_STATE_UPDATING)
                .ifPresent(rollout -> rollout.getStepsList().forEach(this::add));
    }

    private void add(StackStep step) {
        steps.put(step.getServiceName(), step);
        MountWriters.writtenMounts(step.getNext().getSpec().getTask()).forEach(mount -> pendingBySource
                .computeIfAbsent(BindSources.normalize(mount.getSource()), _ -> new ArrayList<>())
                .add(step.getServiceName()));
    }

    ClusterState state() {
        return state;
    }

    Optional<VolumeClient> named(String name) {
        return byName.computeIfAbsent(name, _ -> {
            StackStep step = steps.getOrDefault(name, StackStep.getDefaultInstance());
            return step.hasNext()
                    ? Optional.of(VolumeClient.of(state, step.getNext()))
                    : state.serviceByName(name).filter(_ -> !step.getGoes())
                            .map(service -> VolumeClient.changed(state, service));
        });
    }

    /** Returns at least the services that write the source. */
    List<VolumeClient> mounting(String source) {
        return Stream.concat(MountWriters.mounting(state, source).map(Service::getName),
                pendingBySource.getOrDefault(BindSources.normalize(source), List.of()).stream())
                .distinct().flatMap(name -> named(name).stream()).toList();
    }
}
