package dev.mure.cli.command.importing;

import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.importing.plan.ImportPlan;
import dev.mure.cli.command.importing.plan.ImportStep;
import dev.mure.cli.command.importing.plan.MureInventory;
import dev.mure.cli.command.importing.plan.PlanFindings;
import dev.mure.cli.command.importing.plan.ReverseImportPlan;
import dev.mure.cli.command.importing.plan.ServiceMove;
import dev.mure.cli.command.importing.plan.SwarmInventory;
import dev.mure.cli.command.plan.PlanFlags;
import dev.mure.cli.command.service.flags.ImageFlags;
import dev.mure.cli.format.Table;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.process.InterruptHooks;
import dev.mure.docker.PortEntry;
import dev.mure.docker.swarm.SwarmNetwork;
import dev.mure.node.registry.RegistryName;
import dev.mure.v1.PortConfig;
import dev.mure.v1.RegistryLogin;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;

/** One run of {@code mure import}: prints the plan and, unless it is blocked, executes its steps. */
final class ImportRun {

    private static final String RERUN_HINT =
            "services may be stopped: run the command again to resume, or with --back to undo it";

    private final Invocation invocation;
    private final StepExecutor executor;
    private final SwarmInventory swarm;
    private final MureInventory mure;
    private final boolean planOnly;

    ImportRun(Invocation invocation, StepExecutor executor, boolean planOnly) {
        this.invocation = invocation;
        this.executor = executor;
        this.swarm = executor.swarm();
        this.mure = executor.target().read(swarm);
        this.planOnly = planOnly;
    }

    /**
     * Moves services from the swarm to Mure. If a rollback of any of them was interrupted, only completes that
     * rollback.
     *
     * @param requested names of services or stacks; empty for all
     */
    ExitCode importServices(List<String> requested) {
        List<String> rollingBack = ReverseImportPlan.unfinishedRollbacks(swarm, requested);
        if (!rollingBack.isEmpty()) {
            invocation.warn(
                    List.of("the rollback of " + String.join(", ", rollingBack)
                            + " was interrupted: this run only completes it"));
            ExitCode exitCode = rollBack(rollingBack);
            return planOnly ? exitCode : ExitCode.ROLLED_BACK;
        }
        ImportPlan plan = new ImportPlan(swarm, mure, requested);
        Map<String, RegistryLogin> logins = collectLogins(plan);
        executor.target().dryRun(plan);
        List<ImportStep> steps = plan.steps();
        List<List<ServiceMove>> moves = steps.stream().map(ImportStep::moves).toList();
        reportPlan(moves, plan.findings());
        if (!planOnly) {
            executor.target().adoptSwarmId(executor.source().id());
            plan.labelUpdates().forEach(executor.target()::labelNode);
            executeSteps(moves, stepIndex -> moveToMure(steps.get(stepIndex), logins));
        }
        return PlanFlags.exitCode(invocation.flags(), !steps.isEmpty() || !plan.labelUpdates().isEmpty());
    }

    /**
     * Moves services from Mure back to the swarm.
     *
     * @param requested names of services or stacks; empty for all
     */
    ExitCode rollBack(List<String> requested) {
        ReverseImportPlan plan = new ReverseImportPlan(swarm, mure, requested);
        reportPlan(plan.steps(), plan.findings());
        if (!planOnly) {
            executeSteps(plan.steps(), stepIndex -> moveToSwarm(plan.steps().get(stepIndex)));
        }
        return PlanFlags.exitCode(invocation.flags(), !plan.steps().isEmpty());
    }

    /**
     * Collects the user's registry logins, because Swarm exposes neither logins nor secrets. The move itself needs
     * none, since each node already has its image, but other nodes may need them later.
     */
    private Map<String, RegistryLogin> collectLogins(ImportPlan plan) {
        Map<String, RegistryLogin> logins = new HashMap<>();
        plan.steps().stream().flatMap(step -> step.services().stream()).map(TargetCluster::registryOf).distinct()
                .forEach(registry -> {
                    if (invocation.flags().isSet("--with-registry-auth")) {
                        ImageFlags.storedLogin(invocation.environment(), registry)
                                .ifPresent(login -> logins.put(registry, login));
                    }
                    if (!logins.containsKey(registry)) {
                        plan.findings()
                                .addNote("nodes get no login for " + registry + "; if images there are private: '"
                                        + RegistryName.loginCommand(registry) + "', and --with-registry-auth");
                    }
                });
        return logins;
    }

    /** Prints the plan and its findings, and aborts the run if there are blockers. */
    private void reportPlan(List<List<ServiceMove>> steps, PlanFindings findings) {
        boolean forced = invocation.flags().isSet("--force");
        invocation.out().append(formatPlan(steps, findings.notes(forced))).flush();
        List<String> blockers = findings.blockers(forced);
        invocation.warn(blockers);
        if (!blockers.isEmpty()) {
            throw new CommandException(ExitCode.FAILURE, "nothing was changed");
        }
        if (steps.isEmpty() || planOnly) {
            invocation.out().append(steps.isEmpty() ? "Nothing to move.\n" : "No blockers found.\n");
        }
    }

    private void executeSteps(List<List<ServiceMove>> steps, IntConsumer step) {
        try (InterruptHooks.Registration _ = invocation.environment().interrupts().register(() -> {
            invocation.warn(List.of(RERUN_HINT));
            invocation.err().flush();
        })) {
            for (int i = 0; i < steps.size(); i++) {
                invocation.out().append(formatHeading(i + 1, steps.size(), steps.get(i)));
                step.accept(i);
            }
        }
    }

    private void moveToMure(ImportStep step, Map<String, RegistryLogin> logins) {
        try {
            executor.moveToMure(step, logins);
        } catch (StepFailedException e) {
            invocation.warn(List.of(e.getMessage()));
            invocation.err().flush();
            moveToSwarm(step.moves());
            throw new CommandException(ExitCode.ROLLED_BACK, "this step was rolled back; earlier steps stay in Mure");
        } catch (CommandException e) {
            throw new CommandException(ExitCode.OUTCOME_UNKNOWN, e.getMessage() + "; " + RERUN_HINT);
        }
    }

    private void moveToSwarm(List<ServiceMove> moves) {
        try {
            executor.moveToSwarm(moves);
        } catch (CommandException e) {
            throw new CommandException(ExitCode.ROLLBACK_FAILED,
                    e.getMessage() + "; resume the rollback with: "
                            + swarm.rollbackCommand(moves.getFirst().service()));
        }
    }

    /** Returns a table with one row per service, followed by the reason for each multi-service step, and the notes. */
    private String formatPlan(List<List<ServiceMove>> steps, List<String> notes) {
        Table table = new Table().row("STEP", "SERVICE", "TASKS", "NODES", "PORTS", "VOLUMES");
        List<String> lines = new ArrayList<>();
        for (int i = 0; i < steps.size(); i++) {
            List<ServiceMove> step = steps.get(i);
            for (ServiceMove move : step) {
                table.row(Integer.toString(i + 1), move.service().name(), Integer.toString(move.nodeIds().size()),
                        move.nodeNames(),
                        formatPorts(move), String.join(", ", move.volumes()));
            }
            if (step.size() > 1) {
                lines.add("step " + (i + 1) + " moves these together, because networks can't span the swarm and Mure: "
                        + swarm.overlaysOf(ServiceMove.services(step)).stream().map(SwarmNetwork::name)
                                .collect(Collectors.joining(", ")));
            }
        }
        lines.addAll(notes);
        return (steps.isEmpty() ? "" : table.print() + '\n')
                + lines.stream().map(line -> "- " + line + '\n').collect(Collectors.joining())
                + (lines.isEmpty() ? "" : "\n");
    }

    /** Returns the heading printed above the progress of a step. */
    private static String formatHeading(int number, int steps, List<ServiceMove> moves) {
        return "step " + number + " of " + steps + ": "
                + moves.stream().map(move -> move.service().name()).collect(Collectors.joining(", ")) + '\n';
    }

    private static String formatPorts(ServiceMove move) {
        return PortEntry.of(move.service().spec()).stream().filter(port -> port.published() != 0)
                .map(port -> port.published() + (port.protocol() == PortConfig.Protocol.UDP ? "/udp" : ""))
                .collect(Collectors.joining(", "));
    }
}
