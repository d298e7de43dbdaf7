package dev.mure.cli.command.service;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.follow.ChangeFollower;
import dev.mure.cli.command.names.NameHints;
import dev.mure.cli.command.names.NameKind;
import dev.mure.cli.command.plan.PlanFlags;
import dev.mure.cli.command.service.flags.SpecFlags;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.v1.PlanUpdateResponse;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.UpdateServiceResponse;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure service scale}. */
final class ServiceScale implements Command {

    private record ScaleTarget(String service, int replicas) {
        static ScaleTarget parse(String argument) {
            int equals = argument.lastIndexOf('=');
            if (equals <= 0) {
                throw Flags.invalid("SERVICE=REPLICAS", argument,
                        "a service and its number of tasks, for example web=3");
            }
            String service = argument.substring(0, equals);
            return new ScaleTarget(service,
                    Flags.count("the replicas of " + service, argument.substring(equals + 1), SpecFlags.MAX_REPLICAS));
        }

        ServiceSpec apply(ServiceSpec current) {
            ServiceSpec.Builder spec = current.toBuilder();
            SpecFlags.scale(spec, replicas, () -> new CommandException(ExitCode.FAILURE,
                    service + ": scale can only be used with replicated or replicated-job mode"));
            return spec.build();
        }
    }

    private record ScaledService(String service, UpdateServiceResponse response) {}

    @Override
    public CommandSpec spec() {
        return FlagSpecs
                .command("[OPTIONS] SERVICE=REPLICAS [SERVICE=REPLICAS...]",
                        "Change the number of tasks of one or more services.")
                .plan("Dry run: show what would change, which slots would be removed, and what would block"
                        + " the new ones. Exits with 1 if there are blockers.")
                .value(PlanFlags.TOKEN, "TOKEN", PlanFlags.TOKEN_HELP)
                .flag("-d", "--detach", "Do not wait for the services to converge.")
                .flag("-q", "--quiet", "Print no progress.").build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        List<ScaleTarget> targets = new ArrayList<>();
        for (String argument : invocation.flags().requireArguments("SERVICE=REPLICAS")) {
            targets.add(ScaleTarget.parse(argument));
        }
        if (targets.size() > 1 && invocation.flags().has(PlanFlags.TOKEN)) {
            throw new CliUsageException(PlanFlags.TOKEN + " is for one service: scale each with its own token");
        }
        ExitCode exitCode = ExitCode.OK;
        List<ScaledService> scaled = new ArrayList<>();
        for (ScaleTarget target : targets) {
            try {
                if (PlanFlags.isPlan(invocation.flags())) {
                    ExitCode planned =
                            PlanFlags.exitCode(invocation.flags(), showPlan(invocation, target, targets.size() > 1));
                    exitCode = exitCode == ExitCode.FAILURE || planned == ExitCode.OK ? exitCode : planned;
                    continue;
                }
                UpdateServiceResponse response =
                        ServiceUpdater.scale(invocation, target.service(), target::apply).response();
                scaled.add(new ScaledService(target.service(), response));
                invocation.warn(response.getWarningsList().stream()
                        .map(line -> "service " + target.service() + ": " + line).toList());
                invocation.out().append(target.service() + " scaled to " + target.replicas() + "\n");
            } catch (CommandException e) {
                if (e.exitCode() != ExitCode.FAILURE) {
                    throw e;
                }
                invocation.err().append("mure: ").append(e.getMessage())
                        .append(NameHints.of(e, invocation.client(), List.of(NameKind.SERVICE), target.service()))
                        .append("\n");
                exitCode = ExitCode.FAILURE;
            }
        }
        for (ScaledService service : scaled) {
            ExitCode result = ChangeFollower.follow(invocation, service.service(), service.response());
            exitCode = exitCode == ExitCode.OK ? result : exitCode;
        }
        return exitCode;
    }

    private static PlanUpdateResponse showPlan(Invocation invocation, ScaleTarget target, boolean withHeading) {
        if (withHeading) {
            invocation.out().append(target.service()).append(":\n");
        }
        return ServiceUpdate.showPlan(invocation, target.service(),
                ServiceUpdater.prepare(invocation, target.service(), target::apply, 0), false);
    }
}
