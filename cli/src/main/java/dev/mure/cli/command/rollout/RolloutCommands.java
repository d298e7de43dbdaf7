package dev.mure.cli.command.rollout;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.CommandGroup;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.follow.ChangeFollower;
import dev.mure.cli.command.plan.PlanFlags;
import dev.mure.cli.command.plan.RolloutPlan;
import dev.mure.cli.command.policy.PolicyFlags;
import dev.mure.cli.command.stack.StackFollower;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.ExitCode;
import dev.mure.client.outcome.UpdateGoals;
import dev.mure.v1.AbortRollout;
import dev.mure.v1.ControlRolloutRequest;
import dev.mure.v1.ControlRolloutResponse;
import dev.mure.v1.Rollout;
import dev.mure.v1.StepRollout;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;

/** The {@code rollout} command group. */
public final class RolloutCommands implements CommandGroup {
    @Override
    public String description() {
        return "Manage rolling updates and rollbacks: watch, pause, resume, abort.";
    }

    @Override
    public List<String> verbs() {
        return List.of("abort", "ls", "pause", "promote", "resume", "set", "status", "step", "watch");
    }

    @Override
    public @Nullable Command verb(String name) {
        return switch (name) {
            case "abort" -> new RolloutAbort();
            case "ls", "list" -> new RolloutList();
            case "pause" -> RolloutControlCommand.pause();
            case "promote" -> RolloutControlCommand.promote();
            case "resume" -> RolloutControlCommand.resume();
            case "set" -> new RolloutSet();
            case "status" -> new RolloutStatus();
            case "step" -> new RolloutStep();
            case "watch" -> new RolloutWatch();
            default -> null;
        };
    }

    /** {@code mure rollout watch}. */
    private static final class RolloutWatch implements Command {
        @Override
        public CommandSpec spec() {
            return LatestRollout.declare(FlagSpecs.command("[OPTIONS] SERVICE|STACK",
                    "Follow a rollout or a deployment until it ends.", "",
                    "Exits with 0 if it completed, 10 if it is paused, 11 if it was rolled back, 12 if the rollback"
                            + " failed too, 13 if it made no progress."))
                    .flag("-q", "--quiet", "Print no progress.").build();
        }

        @Override
        public ExitCode run(Invocation invocation) {
            return LatestRollout.ofServiceOrStack(invocation, latest -> follow(invocation, latest),
                    StackFollower::followLatest);
        }

        private static ExitCode follow(Invocation invocation, LatestRollout latest) {
            String service = invocation.flags().arguments().getFirst();
            Rollout rollout = latest.view().getRollout();
            invocation.out().append(service + ": revision " + rollout.getFromRevision() + " -> "
                    + rollout.getToRevision() + "\n");
            return ChangeFollower.follow(invocation, service, rollout.getServiceId(), latest.index(),
                    UpdateGoals.latestRollout());
        }
    }

    /** {@code mure rollout step}. */
    private static final class RolloutStep implements Command {
        private static final int MAX_SLOTS = 100_000;

        @Override
        public CommandSpec spec() {
            return FlagSpecs.command("[OPTIONS] SERVICE [N]", "Replace N more tasks (1 by default), then pause.")
                    .plan(RolloutPlan.HELP).value(PlanFlags.TOKEN, "TOKEN", PlanFlags.TOKEN_HELP).build();
        }

        @Override
        public ExitCode run(Invocation invocation) {
            List<String> arguments = invocation.flags().requireArguments("SERVICE");
            if (arguments.size() > 2) {
                throw new CliUsageException("unexpected argument \"" + arguments.get(2) + "\"");
            }
            int slots = arguments.size() == 1 ? 1 : Flags.count("N", arguments.get(1), MAX_SLOTS);
            if (slots == 0) {
                throw Flags.invalid("N", arguments.get(1), "a whole number from 1 to " + MAX_SLOTS);
            }
            ControlRolloutRequest.Builder step =
                    ControlRolloutRequest.newBuilder().setStep(StepRollout.newBuilder().setSlots(slots));
            if (PlanFlags.isPlan(invocation.flags())) {
                return RolloutControlCommand.plan(invocation, arguments.getFirst(), step);
            }
            return RolloutControlCommand.sendAndConfirm(invocation, arguments.getFirst(), step,
                    "continues for " + slots + (slots == 1 ? " task" : " tasks"));
        }
    }

    /** {@code mure rollout set}. */
    private static final class RolloutSet implements Command {
        @Override
        public CommandSpec spec() {
            return PolicyFlags.CURRENT
                    .declareLimits(
                            FlagSpecs.command("OPTIONS SERVICE", "Change the policy of the rollout in progress.", "",
                                    "The service's own policy, which applies to later rollouts, is not changed."))
                    .build();
        }

        @Override
        public ExitCode run(Invocation invocation) {
            Flags flags = invocation.flags();
            String service = flags.onlyArgument("SERVICE");
            if (!PolicyFlags.CURRENT.anyGiven(flags)) {
                throw new CliUsageException("nothing to change: give at least one flag, for example --parallelism 2");
            }
            ControlRolloutRequest.Builder request = ControlRolloutRequest.newBuilder();
            PolicyFlags.CURRENT.apply(flags, request.getSetBuilder());
            return RolloutControlCommand.sendAndConfirm(invocation, service, request, "changed");
        }
    }

    /** {@code mure rollout abort}. */
    private static final class RolloutAbort implements Command {
        @Override
        public CommandSpec spec() {
            return FlagSpecs
                    .command("[OPTIONS] SERVICE", "Abort a rollout and roll back to the last revision that worked.", "",
                            "Uses the service's rollback policy; 'rollout watch' shows the progress. During a"
                                    + " deployment, the whole stack is rolled back.")
                    .plan(RolloutPlan.HELP).flag(PlanFlags.SHOW_VALUES, PlanFlags.SHOW_VALUES_HELP)
                    .value(PlanFlags.TOKEN, "TOKEN", PlanFlags.TOKEN_HELP).build();
        }

        @Override
        public ExitCode run(Invocation invocation) {
            String service = invocation.flags().onlyArgument("SERVICE");
            ControlRolloutRequest.Builder abort =
                    ControlRolloutRequest.newBuilder().setAbort(AbortRollout.getDefaultInstance());
            if (PlanFlags.isPlan(invocation.flags())) {
                return RolloutControlCommand.plan(invocation, service, abort);
            }
            ControlRolloutResponse response = RolloutControlCommand.send(invocation, service, abort);
            invocation.warn(response.getWarningsList());
            invocation.out().append(service + " is rolling back to revision " + response.getRevision() + "\n");
            return ExitCode.OK;
        }
    }
}
