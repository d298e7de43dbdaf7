package dev.mure.cli.command.volume;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.plan.PlanFlags;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.ExitCode;
import dev.mure.v1.MoveVolumeRequest;
import dev.mure.v1.MoveVolumeResponse;
import dev.mure.v1.PlanVolumeMoveResponse;
import java.util.List;
import java.util.Objects;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure volume move}. */
final class VolumeMoveCommand implements Command {

    @Override
    public CommandSpec spec() {
        return FlagSpecs.command("[OPTIONS] VOLUME NODE", "Move a volume to another node, with the tasks that use it.",
                "",
                "The data is copied while the tasks run. They stop only for the last changes, and then start on NODE."
                        + " Their other volumes move too. The old copy stays until 'mure volume rm --outdated'.",
                "",
                "The tasks stop together. With --max-unavailable, they wait while their service's other tasks use up that limit.",
                "", "Ctrl-C ends only this command; repeat it to follow the move again.")
                .value("--from", "NODE", "The node whose data moves, if several nodes have the volume.")
                .plan("Dry run: check the space and estimate the downtime. Exits with 1 if the move is impossible.")
                .flag("-d", "--detach", "Exit immediately instead of waiting for the move.")
                .flag("--use-outdated",
                        "Copy nothing, and return to the outdated copy on NODE, because the current data is"
                                + " lost. Everything that was written since is missing.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        List<String> arguments = flags.requireArguments("VOLUME");
        if (arguments.size() != 2 || arguments.get(1).isEmpty()) {
            throw new CliUsageException("expected a volume and a node: mure volume move VOLUME NODE");
        }
        String volume = arguments.getFirst();
        MoveVolumeRequest.Builder request = MoveVolumeRequest.newBuilder().setName(volume).setNode(arguments.get(1))
                .setFrom(Objects.requireNonNullElse(flags.value("--from"), ""))
                .setUseOutdated(flags.isSet("--use-outdated"));
        String unchanged = volume + " is on " + request.getNode() + " already.\n";
        if (PlanFlags.isPlan(flags)) {
            PlanVolumeMoveResponse plan = MovePlans.request(invocation, request);
            invocation.out().append(plan.hasMove() ? MovePlans.describe(plan) : unchanged);
            MovePlans.requireSpace(plan);
            return PlanFlags.exitCode(flags, plan.hasMove());
        }
        String moveId = invocation.client()
                .call(request.setRequest(invocation.newRequestId(0)).build(), MoveVolumeResponse.getDefaultInstance())
                .getMoveId();
        if (moveId.isEmpty()) {
            invocation.out().append(unchanged);
        } else if (flags.isSet("--detach")) {
            invocation.out().append(volume).append('\n');
        } else {
            new MoveFollower(invocation).follow(volume, moveId);
        }
        return ExitCode.OK;
    }
}
