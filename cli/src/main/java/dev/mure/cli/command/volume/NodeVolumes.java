package dev.mure.cli.command.volume;

import dev.mure.cli.command.Invocation;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.InterruptHooks;
import dev.mure.v1.ListVolumesRequest;
import dev.mure.v1.ListVolumesResponse;
import dev.mure.v1.MoveVolumeRequest;
import dev.mure.v1.MoveVolumeResponse;
import dev.mure.v1.PlanNodeUpdateResponse;
import dev.mure.v1.PlanVolumeMoveResponse;
import dev.mure.v1.PlannedDeparture;
import dev.mure.v1.VolumeMove;
import dev.mure.v1.VolumeView;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Moves all volumes off a node before it is drained. A drain stops the tasks whose data is still there, so it must not
 * begin unless every move has succeeded.
 */
public final class NodeVolumes {

    private final Invocation invocation;
    private final String nodeId;

    public NodeVolumes(Invocation invocation, String nodeId) {
        this.invocation = invocation;
        this.nodeId = nodeId;
    }

    /**
    * Prints the moves that would be made; fails if one of them is impossible.
    *
    * @return the plan of the drain, with the tasks that would follow their volumes
    */
    public PlanNodeUpdateResponse printPlans(PlanNodeUpdateResponse drain) {
        List<PlanVolumeMoveResponse> plans = plans();
        plans.forEach(plan -> invocation.out().append(MovePlans.describe(plan)));
        plans.forEach(MovePlans::requireSpace);
        PlanNodeUpdateResponse.Builder adjusted = drain.toBuilder();
        for (PlanVolumeMoveResponse plan : plans) {
            adjusted.clearEstimate().clearUnchanged();
            for (PlannedDeparture.Builder task : adjusted.getTasksBuilderList()) {
                if (plan.getUsersList().contains(task.getName())) {
                    task.setFate(PlannedDeparture.Fate.MOVES).setToNodeName(plan.getMove().getTargetName())
                            .clearStopsService();
                }
            }
        }
        return adjusted.build();
    }

    /** Checks all moves, then makes them one by one, so that each target is chosen with the earlier ones in place. */
    public void moveAll(String nodeName) {
        try (InterruptHooks.Registration _ = invocation.environment().interrupts().register(() -> invocation.out()
                .append("\n" + nodeName + " was not drained: repeat the command to continue.\n"
                        + "A move that has begun continues in background.\n")
                .flush())) {
            moveUntilNoneIsLeft();
        } catch (CommandException e) {
            throw new CommandException(e.exitCode(), e.getMessage() + "; " + nodeName + " was not drained");
        }
    }

    private void moveUntilNoneIsLeft() {
        // Tasks may bring new volumes to the node meanwhile.
        for (List<PlanVolumeMoveResponse> plans = plans(); !plans.isEmpty(); plans = plans()) {
            plans.forEach(MovePlans::requireSpace);
            for (PlanVolumeMoveResponse plan : plans) {
                String volume = plan.getMove().getMove().getVolumes(0);
                String moveId = plan.getMove().getId();
                if (moveId.isEmpty()) {
                    moveId = invocation.client().call(request(volume).setRequest(invocation.newRequestId(0)).build(),
                            MoveVolumeResponse.getDefaultInstance()).getMoveId();
                }
                new MoveFollower(invocation).await(moveId);
            }
        }
    }

    private List<PlanVolumeMoveResponse> plans() {
        List<PlanVolumeMoveResponse> plans = new ArrayList<>();
        Set<String> planned = new HashSet<>();
        for (VolumeView volume : invocation.client()
                .call(ListVolumesRequest.getDefaultInstance(), ListVolumesResponse.getDefaultInstance())
                .getVolumesList()) {
            String name = volume.getVolume().getName();
            boolean binds = volume.getNodesList().stream()
                    .anyMatch(node -> node.getId().equals(nodeId) && node.getBindsTasks() && !node.getDeleting());
            // After the switch the data binds nothing here, but is the only usable copy until the move has ended.
            VolumeMove move = volume.getMove().getMove();
            boolean leaving = move.getSourceNodeId().equals(nodeId) && !move.hasRestore() && !move.getUseOutdated();
            if ((binds || leaving) && !planned.contains(name)) {
                PlanVolumeMoveResponse plan = MovePlans.request(invocation, request(name));
                planned.addAll(plan.getMove().getMove().getVolumesList());
                plans.add(plan);
            }
        }
        return plans;
    }

    private MoveVolumeRequest.Builder request(String volume) {
        return MoveVolumeRequest.newBuilder().setName(volume).setFrom(nodeId);
    }
}
