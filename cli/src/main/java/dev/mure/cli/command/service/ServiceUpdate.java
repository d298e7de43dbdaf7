package dev.mure.cli.command.service;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.ListFlags;
import dev.mure.cli.command.follow.ChangeFollower;
import dev.mure.cli.command.plan.PlanFlags;
import dev.mure.cli.command.plan.UpdatePlanText;
import dev.mure.cli.command.service.flags.ImageFlags;
import dev.mure.cli.command.service.flags.KnownNetworks;
import dev.mure.cli.command.service.flags.MessageFlag;
import dev.mure.cli.command.service.flags.SpecFlags;
import dev.mure.cli.command.service.flags.SpecTable;
import dev.mure.cli.connect.ControlClient;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.progress.Convergence;
import dev.mure.client.outcome.CurrentRollout;
import dev.mure.v1.ImageChoice;
import dev.mure.v1.PlanUpdateRequest;
import dev.mure.v1.PlanUpdateResponse;
import dev.mure.v1.Rollout;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure service update}. Without a flag it resumes a paused update. */
final class ServiceUpdate implements Command {
    private static final String[] REMOVALS_AND_QUIET =
            Stream.concat(Stream.of("--quiet", PlanFlags.TOKEN), SpecTable.LISTS.stream().map(ListFlags::removeFlag))
                    .toArray(String[]::new);

    @Override
    public CommandSpec spec() {
        FlagSpecs specs = FlagSpecs
                .command("[OPTIONS] SERVICE", "Update a service, replacing its tasks according to its update policy.",
                        "",
                        "Without flags, resumes a paused update. Exits with 10 if the update is paused, 11 if it"
                                + " was rolled back, 12 if the rollback failed too, 13 if it made no progress.")
                .value("--image", "IMAGE", "New image.")
                .value("--args", "ARGS", "New command arguments, as a single string.")
                .flag("--force", "Replace all tasks even if nothing else changed.")
                .flag("--rollback", "Roll back the service, as 'service rollback' does.")
                .plan("Dry run: show what would change, in which waves, how long it would take and what would"
                        + " block it. Exits with 1 if there are blockers.")
                .flag(PlanFlags.SHOW_VALUES, PlanFlags.SHOW_VALUES_HELP)
                .value(PlanFlags.TOKEN, "TOKEN", PlanFlags.TOKEN_HELP)
                .value("--if-revision", "N", "Update only if N is the service's current revision.");
        SpecTable.LISTS.forEach(list -> list.declareForUpdate(specs.group(SpecTable.group(list))));
        return SpecFlags.declare(ImageFlags.declare(MessageFlag.declare(specs.group("")))).build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        String service = flags.onlyArgument("SERVICE");
        if (flags.isSet("--rollback")) {
            if (flags.hasOtherThan("--rollback", "--detach", "--quiet", "--plan", PlanFlags.EXIT_CODE,
                    PlanFlags.SHOW_VALUES, PlanFlags.TOKEN)) {
                throw new CliUsageException("other flags may not be combined with --rollback");
            }
            return ServiceRollback.rollBack(invocation, service, 0, false);
        }
        long ifRevision = flags.has("--if-revision") ? flags.positiveNumber("--if-revision") : 0;
        String message = MessageFlag.value(flags);
        // Parse the flags once before sending anything, so that usage errors are reported even if no manager is
        // reachable.
        SpecFlags.checkUpdate(flags, invocation.environment());
        ServiceUpdater.Change change = new ServiceUpdater.Change() {
            @Override
            public ServiceSpec apply(ServiceSpec current) {
                KnownNetworks networks = KnownNetworks.forUpdate(current, invocation);
                return networks.withIds(
                        SpecFlags.forUpdate(flags, networks.withNames(current, flags), invocation.environment()));
            }

            @Override
            public void complete(UpdateServiceRequest.Builder request) {
                request.setMessage(message).setImageChoice(
                        flags.has("--image") ? ImageFlags.choice(flags) : ImageChoice.IMAGE_CHOICE_KEEP);
                ImageFlags.login(flags, invocation.environment(),
                        request.getSpec().getTask().getContainer().getImage()).ifPresent(request::setRegistryLogin);
            }
        };
        boolean resumes = !flags.hasOtherThan("--detach", "--quiet", "--plan", PlanFlags.EXIT_CODE,
                PlanFlags.SHOW_VALUES, PlanFlags.TOKEN, "--if-revision");
        if (PlanFlags.isPlan(flags)) {
            ServiceUpdater.PreparedUpdate planned = ServiceUpdater.prepare(invocation, service, change, ifRevision);
            SpecFlags.removalWarnings(invocation, planned.before().getSpec()).print(invocation);
            PlanUpdateResponse plan = showPlan(invocation, service, planned, resumes);
            MessageFlag.warnIfUnused(invocation, plan.getEffect() == UpdateServiceResponse.Effect.NEW_REVISION);
            return PlanFlags.exitCode(flags, plan);
        }
        ServiceUpdater.UpdateResult result = resumes
                ? ServiceUpdater.resume(invocation, service, ifRevision)
                : ServiceUpdater.update(invocation, service, change, ifRevision);
        SpecFlags.removalWarnings(invocation, result.before().getSpec()).print(invocation);
        invocation.warn(result.response().getWarningsList());
        SpecFlags.warnOfInit(invocation);
        MessageFlag.warnIfUnused(invocation,
                result.response().getEffect() == UpdateServiceResponse.Effect.NEW_REVISION);
        invocation.out().append(service).append('\n');
        boolean unchanged = result.response().getEffect() == UpdateServiceResponse.Effect.UNCHANGED;
        if (unchanged && CurrentRollout.isPaused(result.before())) {
            return reportStillPaused(invocation, service, result.before().getRollout());
        }
        return ChangeFollower.follow(invocation, service, result.response());
    }

    /** Prints what the update would do, and returns that plan. */
    static PlanUpdateResponse showPlan(Invocation invocation, String service, ServiceUpdater.PreparedUpdate planned,
            boolean resumes) {
        UpdateServiceRequest request = resumes ? planned.request() : planned.keepingPause();
        PlanUpdateResponse plan = invocation.client()
                .call(PlanUpdateRequest.newBuilder().setUpdate(request)
                        .setShowValues(invocation.flags().isSet(PlanFlags.SHOW_VALUES)).build(),
                        PlanUpdateResponse.getDefaultInstance(),
                        ControlClient.imageLookupTime(planned.request().getImageChoice()));
        if (!resumes && planned.changesNothing()) {
            // Whatever else the plan forecasts happens without this command too.
            plan = PlanUpdateResponse.newBuilder().setEffect(UpdateServiceResponse.Effect.UNCHANGED)
                    .setPlanToken(plan.getPlanToken()).build();
        }
        invocation.warn(plan.getWarningsList());
        invocation.out().append(planned.request().getSpec().hasSchedule()
                ? UpdatePlanText.printForScheduledJob(service, plan, planned.forces())
                : UpdatePlanText.print(service, plan));
        PlanFlags.printToken(invocation, plan.getPlanToken());
        return plan;
    }

    /**
     * Reports that the rollout stays paused. A retried update exits with the same code as the first attempt, except
     * that removing only absent entries counts as success.
     */
    private static ExitCode reportStillPaused(Invocation invocation, String service, Rollout rollout) {
        Flags flags = invocation.flags();
        invocation.err().append("mure: nothing was changed, and the rollout stays paused (")
                .append(rollout.getMessage())
                .append("): ").append(Convergence.resumeHint(service)).append('\n');
        return flags.isSet("--detach") || !flags.hasOtherThan(REMOVALS_AND_QUIET) ? ExitCode.OK : ExitCode.PAUSED;
    }
}
