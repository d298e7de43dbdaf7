package dev.mure.manager.simulator;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.HookOutcomes;
import dev.mure.v1.FailedHook;
import dev.mure.v1.LifecycleHook;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import java.util.List;
import java.util.Random;

/**
 * Gives services primaries, kept tasks and stop hooks, and plays the part of their programs. Some primary commands never
 * succeed, and some hooks fail. Uses its own random source, so that other histories do not depend on it.
 */
final class SimulatedHandovers {
    private static final String LEADS = "leads";
    private static final String FAILS = "false";
    private static final String LOST = "lost";
    private static final long TICK_MILLIS = 2_000;

    private record Member(SimulatedAgent agent, SimulatedContainer container) {}

    private final Simulation simulation;
    private final Random random;

    SimulatedHandovers(Simulation simulation, long seed) {
        this.simulation = simulation;
        this.random = new Random(seed * 47);
    }

    void randomize(TaskSpec.Builder spec) {
        spec.clearPrimaryCommand().clearPreStop().clearUnhealthyAction();
        if (random.nextBoolean()) {
            spec.addPrimaryCommand(random.nextInt(3) == 0 ? FAILS : LEADS);
        }
        if (random.nextBoolean()) {
            spec.setUnhealthyAction(TaskSpec.UnhealthyAction.KEEP);
        }
        if (random.nextBoolean()) {
            spec.addPreStopBuilder().addCommand(pick(List.of(FAILS, FAILS, LOST, "flush")));
        }
    }

    /** Returns how the hook fails; the default instance if it succeeds. */
    static FailedHook failureOf(LifecycleHook hook) {
        return switch (hook.getCommand(0)) {
            case FAILS -> FailedHook.newBuilder().setNumber(1).setOutcome("exit code 1").build();
            case LOST -> FailedHook.newBuilder().setNumber(1).setOutcome(HookOutcomes.UNKNOWN).build();
            default -> FailedHook.getDefaultInstance();
        };
    }

    /** Runs the primary commands and health checks now, and then at their interval. */
    void tick() {
        ClusterState state = simulation.log().state();
        for (Service service : state.services()) {
            TaskSpec spec = state.currentRevision(service).orElseGet(Revision::getDefaultInstance).getTask();
            List<Member> members = simulation.agents().stream()
                    .flatMap(agent -> agent.containers().stream().map(container -> new Member(agent, container)))
                    .filter(member -> member.container.task.getServiceId().equals(service.getId())
                            && member.container.state == TaskState.TASK_STATE_RUNNING && !member.container.stopping)
                    .toList();
            if (!members.isEmpty()) {
                elect(members, spec.getPrimaryCommandList().contains(LEADS));
                checkHealth(members, spec.getUnhealthyAction() == TaskSpec.UnhealthyAction.KEEP);
            }
        }
        simulation.timeline().after(TICK_MILLIS, this::tick);
    }

    private void elect(List<Member> members, boolean hasPrimary) {
        boolean isVacant = members.stream().noneMatch(member -> member.container.leads);
        if (!hasPrimary || isVacant || isFault(5)) {
            Member elected = pick(members);
            members.forEach(member -> member.container.leads = hasPrimary && member.equals(elected));
        }
        members.stream().filter(member -> member.container.leads != member.container.primary)
                .forEach(member -> member.agent.runPrimaryCommand(member.container));
    }

    /** A task that is unhealthy when the faults stop stays so. */
    private void checkHealth(List<Member> members, boolean keeps) {
        if (keeps && isFault(3)) {
            Member member = pick(members);
            member.agent.reportKept(member.container, !member.container.unhealthy);
            // Random requests rarely scale down while a task is kept.
            if (member.container.unhealthy && random.nextInt(3) == 0) {
                simulation.timeline().after(random.nextInt(1_000),
                        () -> simulation.updateIfAccepted(member.container.task.getServiceId(),
                                SimulatedHandovers::removeReplica));
            }
        }
        members.stream().filter(member -> !keeps && member.container.unhealthy)
                .forEach(member -> member.agent.reportKept(member.container, false));
    }

    private static void removeReplica(ServiceSpec.Builder spec) {
        if (spec.getReplicated().getReplicas() > 1) {
            spec.getReplicatedBuilder().setReplicas(spec.getReplicated().getReplicas() - 1);
        }
    }

    private boolean isFault(int oneIn) {
        return !simulation.faults().isStopped() && random.nextInt(oneIn) == 0;
    }

    private <T> T pick(List<T> options) {
        return options.get(random.nextInt(options.size()));
    }
}
