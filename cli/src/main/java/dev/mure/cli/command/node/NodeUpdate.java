package dev.mure.cli.command.node;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.LabelEdits;
import dev.mure.cli.command.RemovalWarnings;
import dev.mure.cli.command.plan.PlanFlags;
import dev.mure.cli.command.volume.NodeVolumes;
import dev.mure.cli.connect.ControlApiException;
import dev.mure.cli.format.HumanDuration;
import dev.mure.cli.format.Table;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.features.ProtoTime;
import dev.mure.v1.CertificateRole;
import dev.mure.v1.ListNodesRequest;
import dev.mure.v1.ListNodesResponse;
import dev.mure.v1.Node;
import dev.mure.v1.NodeView;
import dev.mure.v1.PlanNodeUpdateRequest;
import dev.mure.v1.PlanNodeUpdateResponse;
import dev.mure.v1.PlannedDeparture;
import dev.mure.v1.PlannedDeparture.Fate;
import dev.mure.v1.UpdateNodeRequest;
import dev.mure.v1.UpdateNodeResponse;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure node update}. */
final class NodeUpdate implements Command {
    @Override
    public CommandSpec spec() {
        return FlagSpecs.command("[OPTIONS] NODE", "Change a node's availability, labels and role.", "",
                "A drained node's tasks are replaced elsewhere, within each service's --max-unavailable limit.")
                .value("--availability", "AVAILABILITY",
                        "active, pause (its tasks stay, no new ones) or drain (its tasks go elsewhere).")
                .list("--label-add", "KEY=VALUE", "Add or change a label, for use in constraints. May be repeated.")
                .list("--label-rm", "KEY", "Remove a label. May be repeated.")
                .value("--role", "ROLE", "worker or manager: same as 'mure node demote' and 'mure node promote'.")
                .value("--agent", "ID",
                        "Give the node to a refused agent on a cloned machine, by the id that 'mure explain'"
                                + " shows. The current agent is refused instead; its tasks run until its machine is stopped.")
                .plan("Dry run: show where the node's tasks would move and how long it would take. Exits"
                        + " with 1 if a task could not be rescheduled.")
                .flag("--move-volumes",
                        "With --availability drain: first move the node's volumes to other nodes, one by one. The node is drained only if all have moved."
                                + " Then move the backups that it holds, and warn of other data that exists only there."
                                + " With --wait, exit with 1 if 'mure swarm leave' would be refused because of that data.")
                .flag("--wait",
                        "With --availability drain: wait until the node's tasks have left and their replacements run."
                                + " With --availability active: wait until its agent, its manager and the tasks"
                                + " that waited for it are back.")
                .flag("-q", "--quiet", "With --wait: print no progress.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        String node = flags.onlyArgument("NODE");
        boolean isPlan = PlanFlags.isPlan(flags);
        if (!flags.hasOtherThan("--wait", "--quiet", "--plan", PlanFlags.EXIT_CODE, "--move-volumes")) {
            throw new CliUsageException(
                    "nothing to change: give --availability, --label-add, --label-rm, --role or --agent");
        }
        UpdateNodeRequest.Builder request = UpdateNodeRequest.newBuilder().setNode(node)
                .addAllAddLabels(LabelEdits.change(List.of(), List.of(), flags.values("--label-add"), "--label-add"))
                .addAllRemoveLabels(flags.values("--label-rm"));
        String availability = flags.value("--availability");
        if (availability != null) {
            request.setAvailability(switch (availability) {
                case "active" -> Node.Availability.ACTIVE;
                case "pause" -> Node.Availability.PAUSE;
                case "drain" -> Node.Availability.DRAIN;
                default -> throw Flags.invalid("--availability", availability, "active, pause or drain");
            });
        }
        boolean awaitsDrain = flags.isSet("--wait") && request.getAvailability() == Node.Availability.DRAIN;
        boolean awaitsActivation = flags.isSet("--wait") && request.getAvailability() == Node.Availability.ACTIVE;
        if (flags.isSet("--wait") && !awaitsDrain && !awaitsActivation) {
            throw new CliUsageException("--wait requires --availability drain or active");
        }
        if (flags.isSet("--move-volumes") && request.getAvailability() != Node.Availability.DRAIN) {
            throw new CliUsageException("--move-volumes requires --availability drain");
        }
        String role = flags.value("--role");
        if (role != null) {
            request.setRole(switch (role) {
                case "worker" -> CertificateRole.CERTIFICATE_ROLE_WORKER;
                case "manager" -> CertificateRole.CERTIFICATE_ROLE_MANAGER;
                default -> throw Flags.invalid("--role", role, "worker or manager");
            });
        }
        String agent = flags.value("--agent");
        if (agent != null) {
            if (agent.isEmpty()) {
                throw Flags.invalid("--agent", agent, "the id that 'mure explain' shows");
            }
            if (isPlan) {
                throw new CliUsageException("--plan can't be used with --agent: it is unknown what that agent runs");
            }
            request.setAgentId(agent);
        }
        RemovalWarnings warnings = removalWarnings(invocation, node);
        RemainingData remainingData = new RemainingData(invocation, node);
        if (isPlan) {
            PlanNodeUpdateResponse plan = plan(invocation, request.build());
            boolean movesData = false;
            if (flags.isSet("--move-volumes")) {
                plan = new NodeVolumes(invocation, idOf(invocation, node)).printPlans(plan);
                movesData = remainingData.printPlan();
            }
            warnings.print(invocation);
            invocation.warn(plan.getRisksList());
            invocation.out().append(NodePlanText.print(node, plan));
            return NodePlanText.countBlocked(plan) == 0
                    ? PlanFlags.exitCode(flags, movesData || !plan.getUnchanged())
                    : ExitCode.FAILURE;
        }
        if (flags.isSet("--move-volumes")) {
            new NodeVolumes(invocation, idOf(invocation, node)).moveAll(node);
        }
        List<String> drainWarnings = request.getAvailability() == Node.Availability.DRAIN
                ? drainWarnings(invocation, request.build())
                : List.of();
        int tasks = awaitsDrain ? DrainFollower.countTasks(invocation, node) : 0;
        UpdateNodeRequest update = request.setRequest(invocation.newRequestId(0)).build();
        UpdateNodeResponse response = awaitsActivation
                ? new ActivationFollower(invocation, node).activate(update)
                : invocation.client().call(update, UpdateNodeResponse.getDefaultInstance());
        String id = response.getId();
        warnings.print(invocation);
        invocation.warn(drainWarnings);
        invocation.out().append(node).append('\n');
        if (request.getRole() == CertificateRole.CERTIFICATE_ROLE_MANAGER) {
            RoleChange.warnIfNoManagerJoins(invocation, node, id);
        }
        if (flags.isSet("--move-volumes")) {
            remainingData.startMoving();
        }
        if (awaitsActivation) {
            new ActivationFollower(invocation, node).awaitReady(response);
        }
        if (awaitsDrain) {
            new DrainFollower(invocation, node, id, tasks).awaitEmpty();
        }
        if (flags.isSet("--move-volumes")) {
            remainingData.awaitMoved();
        }
        return ExitCode.OK;
    }

    private static PlanNodeUpdateResponse plan(Invocation invocation, UpdateNodeRequest update) {
        return invocation.client().call(PlanNodeUpdateRequest.newBuilder().setUpdate(update).build(),
                PlanNodeUpdateResponse.getDefaultInstance());
    }

    private static List<String> drainWarnings(Invocation invocation, UpdateNodeRequest drain) {
        try {
            return NodePlanText.warnings(drain.getNode(), plan(invocation, drain));
        } catch (ControlApiException e) {
            if (e.exitCode() == ExitCode.UNREACHABLE) {
                throw e;
            }
            // A drain must not depend on its forecast. If the request is at fault, the update reports that.
            return List.of();
        }
    }

    private static String idOf(Invocation invocation, String node) {
        List<NodeView> found = NodeFinder.find(invocation.client()
                .call(ListNodesRequest.getDefaultInstance(), ListNodesResponse.getDefaultInstance()).getNodesList(),
                node);
        if (found.size() != 1) {
            throw new CommandException(ExitCode.FAILURE,
                    "node " + node + (found.isEmpty() ? " not found" : " is ambiguous: use its id"));
        }
        return found.getFirst().getNode().getId();
    }

    private static RemovalWarnings removalWarnings(Invocation invocation, String node) {
        RemovalWarnings warnings = new RemovalWarnings();
        List<String> removed = invocation.flags().values("--label-rm");
        NodeView before = removed.isEmpty() ? null : RoleChange.find(invocation, node);
        if (before != null) {
            warnings.addUnknown("--label-rm", removed, LabelEdits.keys(before.getNode().getLabelsList()));
        }
        return warnings;
    }

    /** Formats the plan of a node update as human-readable text: the outcome for each of the node's tasks. */
    private static final class NodePlanText {
        private NodePlanText() {}

        static String print(String node, PlanNodeUpdateResponse plan) {
            if (plan.getTasksCount() == 0) {
                return "No task would have to leave " + node + ".\n";
            }
            Table table = new Table().row("TASK", "WOULD");
            for (PlannedDeparture task : plan.getTasksList()) {
                table.row(task.getName(), describeOutcome(task));
            }
            StringBuilder text = new StringBuilder()
                    .append(plan.getTasksCount() + (plan.getTasksCount() == 1 ? " task" : " tasks"))
                    .append(" would have to leave " + node + ".\n");
            String stopped = stoppedServices(plan);
            if (!stopped.isEmpty()) {
                text.append("That would leave " + stopped + " without a running task.\n");
            }
            text.append('\n').append(table.print());
            if (plan.hasEstimate() && countBlocked(plan) < plan.getTasksCount()) {
                text.append(
                        "\nEstimated time: " + HumanDuration.about(ProtoTime.toDuration(plan.getEstimate())) + "\n");
            }
            return text.toString();
        }

        /** Returns the warnings for a drain that is carried out. Each task's reason says how to start it again. */
        static List<String> warnings(String node, PlanNodeUpdateResponse plan) {
            List<String> lines = new ArrayList<>();
            String stopped = stoppedServices(plan);
            if (!stopped.isEmpty()) {
                lines.add("draining " + node + " leaves " + stopped + " without a running task");
            }
            for (PlannedDeparture task : plan.getTasksList()) {
                if (task.getFate() == Fate.STRANDED) {
                    lines.add(task.getName() + " stops without a replacement: " + task.getReason());
                } else if (task.getFate() != Fate.FINISHES && task.getFate() != Fate.STAYS
                        && task.getPathsLeftBehindCount() > 0) {
                    lines.add(task.getName() + " leaves " + node + leftBehind(task)
                            + ": the new task uses what its own node has there, and cannot start where the path is missing");
                }
            }
            return lines;
        }

        private static String leftBehind(PlannedDeparture task) {
            return task.getPathsLeftBehindCount() == 0
                    ? ""
                    : ", but " + String.join(", ", task.getPathsLeftBehindList()) + " will not move with it";
        }

        private static String stoppedServices(PlanNodeUpdateResponse plan) {
            return String.join(", ", plan.getTasksList().stream().filter(PlannedDeparture::getStopsService)
                    .map(PlannedDeparture::getServiceName).distinct().toList());
        }

        /** Counts the tasks that could not be placed on another node. */
        static int countBlocked(PlanNodeUpdateResponse plan) {
            int blocked = 0;
            for (PlannedDeparture task : plan.getTasksList()) {
                blocked += task.getFate() == Fate.STAYS || task.getFate() == Fate.STRANDED ? 1 : 0;
            }
            return blocked;
        }

        private static String describeOutcome(PlannedDeparture task) {
            return switch (task.getFate()) {
                case MOVES -> "move to " + task.getToNodeName() + leftBehind(task);
                case ENDS -> "stop, and need no replacement";
                case FINISHES -> "finish there first: it is a running job";
                case STAYS -> "stay: " + task.getReason();
                case STRANDED -> "stop without a replacement: " + task.getReason();
                case FATE_UNSPECIFIED, UNRECOGNIZED -> "leave after the period that the plan covers";
            };
        }
    }
}
