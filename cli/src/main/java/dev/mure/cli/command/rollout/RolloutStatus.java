package dev.mure.cli.command.rollout;

import com.google.protobuf.Duration;
import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.StaleReads;
import dev.mure.cli.format.Table;
import dev.mure.cli.process.ExitCode;
import dev.mure.features.ProtoTime;
import dev.mure.v1.Consistency;
import dev.mure.v1.GetTrafficRequest;
import dev.mure.v1.GetTrafficResponse;
import dev.mure.v1.ListRevisionsRequest;
import dev.mure.v1.ListRevisionsResponse;
import dev.mure.v1.ListTasksRequest;
import dev.mure.v1.ListTasksResponse;
import dev.mure.v1.RevisionTraffic;
import dev.mure.v1.RevisionView;
import dev.mure.v1.TaskView;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure rollout status}. */
final class RolloutStatus implements Command {
    @Override
    public CommandSpec spec() {
        return StaleReads.declare(LatestRollout.declare(FlagSpecs.command("[OPTIONS] SERVICE|STACK",
                "Show a rollout's progress, what it is waiting for, and why it stopped.", "",
                "For a stack, shows the progress of its latest deployment."))).build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        return LatestRollout.ofServiceOrStack(invocation, latest -> print(invocation, latest), (follower, stack) -> {
            follower.printStatus(stack);
            return ExitCode.OK;
        });
    }

    private static ExitCode print(Invocation invocation, LatestRollout latest) {
        String id = latest.view().getRollout().getServiceId();
        Consistency consistency = StaleReads.consistency(invocation.flags());
        List<RevisionView> revisions = invocation.client().call(
                ListRevisionsRequest.newBuilder().setService(id).setConsistency(consistency).build(),
                ListRevisionsResponse.getDefaultInstance())
                .getRevisionsList();
        List<TaskView> tasks = invocation.client().call(
                ListTasksRequest.newBuilder().addServices(id).setConsistency(consistency).build(),
                ListTasksResponse.getDefaultInstance()).getTasksList();
        invocation.out().append(new PrettyRollout(latest.view(), latest.clockMillis(), revisions, tasks)
                .print(invocation.environment().time().now()));
        if (!invocation.usesDeployCertificate()) {
            GetTrafficResponse traffic = invocation.client()
                    .call(GetTrafficRequest.newBuilder().setService(id).build(),
                            GetTrafficResponse.getDefaultInstance());
            invocation.out().append(TrafficTable.print(traffic));
        }
        return ExitCode.OK;
    }

    /** Formats the requests, errors and latency of a service's revisions. */
    private static final class TrafficTable {

        /** Returns the section of the status; empty if nothing is known about requests. */
        static String print(GetTrafficResponse traffic) {
            if (traffic.getRevisionsCount() == 0 && traffic.getMissingNodesCount() == 0) {
                return "";
            }
            long total = traffic.getRevisionsList().stream().mapToLong(RevisionTraffic::getRequests).sum();
            Table table = new Table().row("  REVISION", "REQUESTS", "SHARE", "ERRORS", "P50", "P90");
            for (RevisionTraffic revision : traffic.getRevisionsList()) {
                table.row("  " + revision.getRevision(), Long.toString(revision.getRequests()),
                        total == 0 ? "-" : Math.round(100.0 * revision.getRequests() / total) + "%",
                        Long.toString(revision.getErrors()),
                        revision.hasLatencyP50() ? formatLatency(revision.getLatencyP50()) : "-",
                        revision.hasLatencyP90() ? formatLatency(revision.getLatencyP90()) : "-");
            }
            return "\nRequests in the last minute:\n" + table.print() + (traffic.getMissingNodesCount() == 0
                    ? ""
                    : "  not counted, because they did not respond: " + String.join(", ", traffic.getMissingNodesList())
                            + "\n");
        }

        private static String formatLatency(Duration latency) {
            return Math.max(1, ProtoTime.toDuration(latency).toMillis()) + "ms";
        }
    }
}
