package dev.mure.manager.api.control.object;

import com.google.protobuf.util.Durations;
import dev.mure.manager.api.common.AgentQueries;
import dev.mure.manager.api.common.AgentResult;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.ReconnectGrace;
import dev.mure.manager.api.control.ControlMethods;
import dev.mure.manager.api.forwarding.LeaderForwarding;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.operations.object.CancelVolumeMove;
import dev.mure.manager.operations.object.MoveBackups;
import dev.mure.manager.operations.object.MoveStart;
import dev.mure.manager.operations.object.MoveVolume;
import dev.mure.manager.operations.object.VolumeViews;
import dev.mure.manager.planning.storage.SoleCopies;
import dev.mure.manager.planning.storage.backups.BackupMoves;
import dev.mure.manager.planning.storage.location.MoveUsers;
import dev.mure.manager.planning.storage.location.VolumeMoves;
import dev.mure.manager.planning.storage.location.VolumeRecords;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.node.Deadline;
import dev.mure.v1.AgentQuery;
import dev.mure.v1.AgentResponse;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.DescribeTransfer;
import dev.mure.v1.GetVolumeMoveRequest;
import dev.mure.v1.GetVolumeMoveResponse;
import dev.mure.v1.ListSoleCopiesResponse;
import dev.mure.v1.MeasureVolume;
import dev.mure.v1.MoveVolumeRequest;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.PlanVolumeMoveResponse;
import dev.mure.v1.TransferProgress;
import dev.mure.v1.VolumeHolder;
import dev.mure.v1.VolumeMeasured;
import dev.mure.v1.VolumeMove;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;

/** Handles the Control API calls that move volumes and backups. */
public final class VolumeMoveCalls implements ControlMethods.MethodGroup {

    private static final Duration PROGRESS_TIMEOUT = Duration.ofSeconds(1);
    /** Measured with rsync: the last pass reads every file that has changed, and looks at all others. */
    private static final double SECONDS_PER_CHANGING_BYTE = 4e-9;
    private static final double SECONDS_PER_FILE = 4e-5;
    private static final double SECONDS_PER_MOVE = 2;

    private final Supplier<ClusterState> currentState;
    private final IdSource ids;
    private final AgentQueries agents;

    public VolumeMoveCalls(Supplier<ClusterState> currentState, IdSource ids, AgentQueries agents) {
        this.currentState = currentState;
        this.ids = ids;
        this.agents = agents;
    }

    @Override
    public void addTo(ControlMethods methods) {
        methods.write(ControlGrpc.getMoveVolumeMethod(),
                request -> new MoveVolume(request, ids.next(), Caller.current().describe()));
        methods.write(ControlGrpc.getCancelVolumeMoveMethod(), request -> new CancelVolumeMove(request.getName()));
        methods.read(ControlGrpc.getPlanVolumeMoveMethod(), (request, state) -> plan(request.getMove(), state));
        methods.read(ControlGrpc.getGetVolumeMoveMethod(), this::get);
        methods.write(ControlGrpc.getMoveBackupsMethod(), request -> new MoveBackups(request.getNode()));
        methods.read(ControlGrpc.getListSoleCopiesMethod(), (request, state) -> {
            Node node = ObjectLookup.unambiguousNode(state, request.getNode());
            return ListSoleCopiesResponse.newBuilder().addAllCopies(SoleCopies.on(state, node.getId()))
                    .addAllWarnings(BackupMoves.findJoiningTheirVolumes(state, node).values()).build();
        });
    }

    GetVolumeMoveResponse get(GetVolumeMoveRequest request, ClusterState state)
            throws RejectedException, InterruptedException {
        NamedObject object = state.object(VolumeMoves.objectId(request.getMoveId()))
                .orElseThrow(() -> new RejectedException(
                        RejectedException.Kind.NOT_FOUND,
                        "no such move: " + ObjectLookup.formatReference(request.getMoveId())));
        GetVolumeMoveResponse.Builder response =
                GetVolumeMoveResponse.newBuilder().setMove(new VolumeViews(state).moveView(object));
        VolumeMove move = object.getVolumeMove();
        if (VolumeMoves.awaitsResults(move) && move.getPhase() != VolumeMove.Phase.SWITCHED) {
            queryProgress(object).ifPresent(response::setProgress);
        }
        return response.build();
    }

    private Optional<TransferProgress> queryProgress(NamedObject move) throws InterruptedException {
        AgentQuery query = AgentQuery.newBuilder()
                .setDescribeTransfer(DescribeTransfer.newBuilder().setOperationId(move.getName())).build();
        String nodeId = VolumeMoves.executingNodeId(move.getVolumeMove());
        AgentResponse response = agents.tryQuery(nodeId, query, PROGRESS_TIMEOUT).response();
        return response.hasTransferProgress() ? Optional.of(response.getTransferProgress()) : Optional.empty();
    }

    PlanVolumeMoveResponse plan(MoveVolumeRequest request, ClusterState state)
            throws RejectedException, InterruptedException {
        Optional<NamedObject> same = MoveVolume.sameMove(state, request);
        if (same.isPresent()) {
            return PlanVolumeMoveResponse.newBuilder().setMove(new VolumeViews(state).moveView(same.get())).build();
        }
        Optional<VolumeMove> requested = MoveVolume.resolve(state, request);
        if (requested.isEmpty()) {
            return PlanVolumeMoveResponse.getDefaultInstance();
        }
        VolumeMove move = MoveStart.check(state, requested.get());
        PlanVolumeMoveResponse.Builder plan = PlanVolumeMoveResponse.newBuilder()
                .setMove(new VolumeViews(state).moveView(NamedObject.newBuilder().setVolumeMove(move).build()))
                .addAllUsers(MoveUsers.followers(state, move).stream().map(task -> MoveUsers.slotName(state, task))
                        .toList());
        if (!move.getUseOutdated()) {
            VolumeMeasured.Builder measured = measureSource(state, move);
            for (String volume : move.getVolumesList()) {
                VolumeMeasured onTarget = measure(state, move.getTargetNodeId(), volume);
                measured.setFreeBytes(onTarget.getFreeBytes());
                if (onTarget.getFiles() > 0) {
                    plan.addDisplacedBuilder().setVolume(volume).setMeasured(onTarget).setOutdated(VolumeRecords
                            .holder(state, volume, move.getTargetNodeId()).filter(VolumeHolder::getOutdated)
                            .isPresent());
                }
            }
            double seconds = SECONDS_PER_MOVE + measured.getChangingBytes() * SECONDS_PER_CHANGING_BYTE
                    + measured.getFiles() * SECONDS_PER_FILE;
            plan.setMeasured(measured).setDowntime(Durations.fromMillis(Math.round(seconds * 1_000)));
        }
        return plan.build();
    }

    private VolumeMeasured.Builder measureSource(ClusterState state, VolumeMove move)
            throws RejectedException, InterruptedException {
        VolumeMeasured.Builder total = VolumeMeasured.newBuilder().setExists(true);
        for (String volume : move.getVolumesList()) {
            VolumeMeasured measured = measure(state, move.getSourceNodeId(), volume);
            if (!measured.getExists()) {
                throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                        "volume " + volume + " is missing on " + VolumeMoves.nodeName(state, move.getSourceNodeId()));
            }
            total.setSizeBytes(total.getSizeBytes() + measured.getSizeBytes())
                    .setFiles(total.getFiles() + measured.getFiles())
                    .setChangingBytes(total.getChangingBytes() + measured.getChangingBytes());
            if (measured.getChangedAt().getSeconds() > total.getChangedAt().getSeconds()) {
                total.setChangedAt(measured.getChangedAt());
            }
        }
        return total;
    }

    private VolumeMeasured measure(ClusterState state, String nodeId, String volume)
            throws RejectedException, InterruptedException {
        AgentQuery query =
                AgentQuery.newBuilder().setMeasureVolume(MeasureVolume.newBuilder().setVolume(volume)).build();
        // Times out before the caller does, so that the caller learns which agent hangs.
        Deadline deadline = Deadline.after(LeaderForwarding.timeLeft().multipliedBy(9).dividedBy(10));
        AgentResult result = new ReconnectGrace(currentState).query(agents, nodeId, query, deadline);
        if (result.response().hasVolumeMeasured()) {
            return result.response().getVolumeMeasured();
        }
        String error = result.hasResponse() ? result.response().getError() : result.status().getDescription();
        throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                "cannot measure volume " + volume + " on " + VolumeMoves.nodeName(state, nodeId) + ": " + error);
    }
}
