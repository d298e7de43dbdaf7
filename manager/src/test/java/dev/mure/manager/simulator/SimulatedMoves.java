package dev.mure.manager.simulator;

import com.google.protobuf.util.Durations;
import dev.mure.manager.operations.object.CancelVolumeMove;
import dev.mure.manager.operations.object.MoveStart;
import dev.mure.manager.operations.object.MoveVolume;
import dev.mure.manager.planning.storage.NodeVolumeOrders;
import dev.mure.manager.planning.storage.VolumeResults;
import dev.mure.manager.planning.storage.location.VolumeMoves;
import dev.mure.manager.planning.storage.location.VolumeRecords;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.MoveVolumeRequest;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NodeState;
import dev.mure.v1.Transaction;
import dev.mure.v1.VolumeHolder;
import dev.mure.v1.VolumeMove;
import dev.mure.v1.VolumeMove.Phase;
import dev.mure.v1.VolumeOrder;
import dev.mure.v1.VolumeRestore;
import dev.mure.v1.VolumeResult;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;

/**
 * Simulates users who move and restore volumes, and the agents' side of the orders. Whenever a move enters a phase, it
 * may kill the leader, the source or the target, and records which of these combinations a history has reached.
 */
final class SimulatedMoves {

    static final List<String> FAULTS = List.of("leader", "source", "target");
    private static final long TICK_MILLIS = 100;

    /** The part of an agent that executes orders. A fault restarts it. */
    private static final class Executor {
        long seenIndex;
        List<VolumeOrder> orders = List.of();
        final Set<String> begun = new HashSet<>();
        final Map<String, VolumeResult> results = new TreeMap<>();
    }

    private final Simulation simulation;
    private final Random random;
    private final SimulatedData data;
    private final Map<String, Executor> executors = new HashMap<>();
    private final Map<String, Phase> phases = new HashMap<>();
    private int lastId;
    private long recoveryAt;

    SimulatedMoves(Simulation simulation, long seed) {
        this.simulation = simulation;
        this.random = new Random(seed * 43);
        this.data = new SimulatedData(simulation);
    }

    SimulatedData data() {
        return data;
    }

    void start(long faultMillis) {
        for (long at = 2_000; at < faultMillis; at += 1 + random.nextInt(2_000)) {
            simulation.timeline().after(at, () -> request(random.nextInt(12)));
        }
        // By then a user may have removed the node that stays down.
        recoveryAt = faultMillis + 15_000;
        simulation.timeline().after(recoveryAt, this::recoverLostVolumes);
        tick();
    }

    void inspect(ClusterState state, List<String> problems) {
        if (simulation.timeline().now() <= recoveryAt + 1_000) {
            problems.add("lost volumes are yet to be recovered");
        }
        for (NamedObject object : state.objects(NamedObject.KindCase.VOLUME_MOVE)) {
            VolumeMove move = object.getVolumeMove();
            if (ObservedVolumes.isActive(move) && !DisruptionBudgetInvariant.holdsMove(state, move)
                    && (move.getPhase() != Phase.SWITCHED || !agent(move.getTargetNodeId()).orElseThrow().isDead())) {
                problems.add("move " + object.getName() + " is still " + move.getPhase());
            }
        }
    }

    // ---- users

    private void request(int kind) {
        List<NamedObject> volumes = simulation.log().state().objects(NamedObject.KindCase.VOLUME);
        if (volumes.isEmpty()) {
            return;
        }
        NamedObject volume = pick(volumes);
        List<VolumeHolder> current =
                volume.getVolume().getHoldersList().stream().filter(holder -> !holder.getOutdated()).toList();
        if (current.isEmpty()) {
            return;
        }
        String source = pick(current).getNodeId();
        if (kind == 0) {
            cancel(volume.getName());
        } else if (kind == 1) {
            move(MoveVolumeRequest.newBuilder().setName(volume.getName()).setFrom(source).setUseOutdated(true));
        } else if (kind < 6) {
            restore(volume.getName(), source, random.nextBoolean() ? "" : pick(simulation.agents()).nodeId());
        } else {
            move(MoveVolumeRequest.newBuilder().setName(volume.getName()).setFrom(source));
        }
    }

    private void recoverLostVolumes() {
        for (NamedObject volume : simulation.log().state().objects(NamedObject.KindCase.VOLUME)) {
            for (VolumeHolder holder : volume.getVolume().getHoldersList()) {
                if (holder.getRemovedNodeName().isEmpty()) {
                    continue;
                }
                if (VolumeRecords.newestOutdatedNodeId(simulation.log().state(), volume.getName()).isPresent()) {
                    move(MoveVolumeRequest.newBuilder().setName(volume.getName()).setFrom(holder.getRemovedNodeName())
                            .setUseOutdated(true));
                } else {
                    restore(volume.getName(), holder.getNodeId(), "");
                }
            }
        }
    }

    private void cancel(String volume) {
        decide((state, now) -> new CancelVolumeMove(volume).decide(state, now).mutations());
    }

    /** Gives up on a target that has failed after the switch. */
    private void replace(VolumeMove stuck) {
        if (random.nextBoolean()) {
            restore(stuck.getVolumes(0), stuck.getTargetNodeId(), "");
        } else {
            move(MoveVolumeRequest.newBuilder().setName(stuck.getVolumes(0)).setFrom(stuck.getTargetNodeId())
                    .setUseOutdated(true));
        }
    }

    private void move(MoveVolumeRequest.Builder request) {
        decide((state, now) -> new MoveVolume(request.build(), "m" + ++lastId, "").decide(state, now).mutations());
    }

    private void restore(String volume, String source, String target) {
        decide((state, now) -> MoveStart.mutations(state, "m" + ++lastId, VolumeMove.newBuilder().addVolumes(volume)
                .setSourceNodeId(source).setTargetNodeId(target)
                .setRestore(VolumeRestore.newBuilder().setNodeId(pick(simulation.agents()).nodeId())
                        .setForce(state.node(source).filter(node -> node.getState() == NodeState.NODE_STATE_DOWN)
                                .isPresent()))
                .build(), now));
    }

    private interface Request {
        List<Mutation> decide(ClusterState state, long nowMillis) throws RejectedException;
    }

    private void decide(Request request) {
        simulation.withLeader(leader -> leader.decideForUser((state, now) -> {
            try {
                return request.decide(state, now);
            } catch (RejectedException e) {
                simulation.trace().log(() -> "refused: " + e.getMessage());
                return List.of();
            }
        }));
    }

    private <T> T pick(List<T> items) {
        return items.get(random.nextInt(items.size()));
    }

    // ---- phases and faults

    void onApplied(ClusterState after, Transaction transaction) {
        for (Mutation mutation : transaction.getMutationsList()) {
            NamedObject object = mutation.getPutObject();
            VolumeMove move = object.getVolumeMove();
            boolean entered = object.hasVolumeMove() && phases.put(object.getId(), move.getPhase()) != move.getPhase();
            if (!entered) {
                continue;
            }
            if (move.getPhase() == Phase.SWITCHED) {
                data.onSwitched(after, object.getName(), move);
            }
            if (replacesStuckMove(after, object)) {
                Coverage.record("replacement " + move.getPhase());
                if (VolumeMoves.isActive(move) && random.nextInt(6) == 0) {
                    simulation.timeline().after(0, () -> cancel(move.getVolumes(0)));
                }
            }
            if (!VolumeMoves.isActive(move)) {
                data.onEnded(move);
                Coverage.record((move.getRestore().getForce() ? "forced " : "") + kind(move) + ' ' + move.getPhase());
                continue;
            }
            // Many moves skip CATCHING_UP, so it gets faults more often.
            for (String fault : FAULTS) {
                if (random.nextInt(move.getPhase() == Phase.CATCHING_UP ? 2 : 7) == 0) {
                    simulation.timeline().after(0, () -> inject(fault, object));
                }
            }
        }
    }

    private static boolean replacesStuckMove(ClusterState state, NamedObject object) {
        return VolumeMoves.all(state).stream().takeWhile(other -> !other.getId().equals(object.getId()))
                .map(NamedObject::getVolumeMove).anyMatch(earlier -> earlier.getPhase() == Phase.SWITCHED
                        && earlier.getVolumesList().contains(object.getVolumeMove().getVolumes(0)));
    }

    private static String kind(VolumeMove move) {
        return move.getUseOutdated() ? "return" : move.hasRestore() ? "restore" : "move";
    }

    private void inject(String fault, NamedObject object) {
        if (simulation.faults().isStopped()) {
            return;
        }
        VolumeMove move = object.getVolumeMove();
        Optional<SimulatedAgent> victim =
                agent(fault.equals("source") ? move.getSourceNodeId() : move.getTargetNodeId())
                        .filter(SimulatedAgent::isConnected);
        String combination = kind(move) + ' ' + phases.get(object.getId()) + ' ' + fault;
        if (fault.equals("leader")) {
            simulation.changeLeader();
            Coverage.record(combination);
        } else if (victim.isPresent()) {
            victim.get().injectFault();
            if (combination.endsWith("SWITCHED target")) {
                simulation.timeline().after(2_000, () -> replace(move));
            }
            Coverage.record(combination);
        }
    }

    // ---- agents

    private Optional<SimulatedAgent> agent(String nodeId) {
        return simulation.agents().stream().filter(agent -> agent.nodeId().equals(nodeId)).findFirst();
    }

    private Executor executor(String nodeId) {
        return executors.computeIfAbsent(nodeId, _ -> new Executor());
    }

    void onAgentFault(String nodeId) {
        executors.remove(nodeId);
    }

    private void tick() {
        ClusterState state = simulation.log().state();
        for (SimulatedAgent agent : simulation.agents()) {
            Executor executor = executor(agent.nodeId());
            if (agent.isConnected() && state.index() > executor.seenIndex) {
                simulation.timeline().after(simulation.faults().messageDelay(), () -> receive(agent, executor, state));
            }
            if (agent.isConnected() && !simulation.faults().losesMessage()) {
                executor.results.values().forEach(result -> simulation.timeline().after(
                        simulation.faults().messageDelay(),
                        () -> simulation.withLeader(leader -> leader.decide(
                                (pending, now) -> VolumeResults.record(pending, agent.nodeId(), result, now)))));
            }
        }
        boolean idle = simulation.faults().isStopped() && VolumeMoves.active(state).isEmpty();
        simulation.timeline().after(idle ? 20 * TICK_MILLIS : TICK_MILLIS, this::tick);
    }

    private void receive(SimulatedAgent agent, Executor executor, ClusterState state) {
        if (executor != executor(agent.nodeId()) || state.index() <= executor.seenIndex) {
            return;
        }
        executor.seenIndex = state.index();
        executor.orders = NodeVolumeOrders.of(state, agent.nodeId()).getOrdersList();
        executor.results.keySet().removeIf(id -> executor.orders.stream().noneMatch(order -> order.getId().equals(id)));
        for (VolumeOrder order : executor.orders) {
            if (!order.hasServe() && !order.getMark().getOutdated() && executor.begun.add(order.getId())) {
                simulation.timeline().after(random.nextInt(1_000), () -> execute(agent.nodeId(), executor, order));
            }
        }
    }

    private void execute(String nodeId, Executor executor, VolumeOrder order) {
        if (executor != executor(nodeId)
                || executor.orders.stream().noneMatch(other -> other.getId().equals(order.getId()))) {
            return;
        }
        Optional<VolumeOrder> serve = executor(order.getPull().getSource().getNodeId()).orders.stream()
                .filter(other -> other.getServe().getReaderNodeId().equals(nodeId)
                        && other.getVolume().equals(order.getVolume())
                        && other.getOperationId().equals(order.getOperationId()))
                .findFirst();
        VolumeResult.Builder result = VolumeResult.newBuilder().setOrderId(order.getId())
                .setDuration(Durations.fromSeconds(random.nextInt(15)));
        if ((order.hasPull() && serve.isEmpty()) || (simulation.faults().engineFails() && random.nextBoolean())) {
            result.setError("it failed").setRetryable(true);
        } else if (!data.execute(nodeId, order, serve.filter(other -> other.getServe().getMirror()).isPresent())) {
            result.setError("no such volume");
        }
        simulation.trace().log(() -> nodeId + " has executed " + order.getId() + ' ' + result.getError());
        executor.results.put(order.getId(), result.build());
    }
}
