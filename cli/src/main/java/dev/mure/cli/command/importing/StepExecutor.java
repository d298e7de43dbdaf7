package dev.mure.cli.command.importing;

import dev.mure.cli.command.importing.plan.ImportStep;
import dev.mure.cli.command.importing.plan.PlacementRestorer;
import dev.mure.cli.command.importing.plan.ServiceMove;
import dev.mure.cli.command.importing.plan.SwarmInventory;
import dev.mure.cli.connect.ControlApiException;
import dev.mure.cli.process.ExitCode;
import dev.mure.docker.swarm.SwarmService;
import dev.mure.docker.swarm.SwarmTask;
import dev.mure.v1.Arrival;
import dev.mure.v1.ImportView;
import dev.mure.v1.ImportView.Progress;
import dev.mure.v1.RegistryLogin;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;

/**
 * Executes import steps in either direction. One side may start tasks only after the other side's tasks are observed to
 * have terminated. Every phase is idempotent.
 *
 * @param swarm the inventory that the plan was built from
 */
record StepExecutor(SourceSwarm source, TargetCluster target, SwarmInventory swarm, StepWaiter waiter) {

    /**
     * Moves the services of a step to Mure.
     *
     * @param logins registry logins, by registry
     * @throws StepFailedException if the services must be rolled back
     */
    void moveToMure(ImportStep step, Map<String, RegistryLogin> logins) {
        List<ServiceMove> moves = step.moves();
        waiter.report("preparing containers in Mure");
        prepare(step, logins);

        waiter.report("stopping in the swarm");
        List<ServiceMove> active = moves.stream().filter(move -> !move.finished()).toList();
        active.forEach(move -> source.update(move.service(), current -> parkedSpec(move, current)));
        waiter.withStopGracePeriod(moves).await(() -> active.stream().map(ServiceMove::service)
                .filter(service -> source.tasksOf(service).stream()
                        .anyMatch(task -> task.isAlive() || task.shouldRun()))
                .findFirst().map(service -> service.name() + ": its tasks in the swarm have not stopped"));

        waiter.report("starting in Mure");
        target.advance(moves, Arrival.Phase.STARTED);
        waiter.await(() -> pendingReason(moves, Set.of(Progress.UP, Progress.GOOD)));
        monitor(moves);
        target.advance(moves, Arrival.Phase.DONE);
        waiter.report("running in Mure");
    }

    private void prepare(ImportStep step, Map<String, RegistryLogin> logins) {
        if (!step.inProgress()) {
            target.remove(step.moves());
            waiter.await(
                    () -> target.importsOf(step.moves()).stream().findFirst().map(StepExecutor::stillStoppingReason));
        }
        try {
            target.create(step, logins);
        } catch (ControlApiException e) {
            throw e.exitCode().equals(ExitCode.FAILURE) ? new StepFailedException(e.getMessage()) : e;
        }
        waiter.await(() -> pendingReason(step.moves(), Set.of(Progress.UP, Progress.GOOD)));
    }

    /** Monitors the new tasks for as long as an update would, but no longer than the user's timeout. */
    private void monitor(List<ServiceMove> moves) {
        try {
            waiter.await(() -> pendingReason(moves, Set.of(Progress.GOOD)));
        } catch (StepFailedException e) {
            if (pendingReason(moves, Set.of(Progress.UP, Progress.GOOD)).isPresent()) {
                throw e;
            }
        }
    }

    /**
     * Returns the spec that parks the service, or empty if it is already parked. Revalidates the service first, because
     * the plan may be minutes old.
     */
    private Optional<String> parkedSpec(ServiceMove move, SwarmService current) {
        if (current.isReturning()) {
            throw new StepFailedException(current.name() + ": another import is moving it back");
        }
        if (current.isParked() && current.isStopped()) {
            return Optional.empty();
        }
        List<String> nodes = source.tasksOf(current).stream().filter(SwarmTask::shouldRun)
                .sorted(Comparator.comparingLong(SwarmTask::slot)).map(SwarmTask::nodeId).toList();
        boolean relocated =
                current.spec().hasReplicated() && swarm.isBoundToNodes(current) && !nodes.equals(move.nodeIds());
        if (relocated || !current.spec().equals(move.service().spec())) {
            throw new StepFailedException(current.name() + ": has changed in the swarm since it was planned");
        }
        return Optional.of(current.stoppedSpec(move.nodeIds(), false));
    }

    private Optional<String> pendingReason(List<ServiceMove> moves, Set<Progress> accepted) {
        List<ImportView> views = target.importsOf(moves).stream().filter(view -> !view.getRemoved()).toList();
        if (views.size() < moves.size()) {
            throw new StepFailedException("a service of this step was removed from Mure");
        }
        for (ImportView view : views) {
            if (view.getProgress() == Progress.FAILED) {
                throw new StepFailedException(view.getMessage()
                        + view.getLastOutputList().stream().map("\n  | "::concat).collect(Collectors.joining()));
            }
        }
        return views.stream().filter(view -> !accepted.contains(view.getProgress())).findFirst()
                .map(view -> view.getMessage().isEmpty()
                        ? view.getServiceName() + ": is being monitored"
                        : view.getMessage());
    }

    /** Rolls services back to the swarm, from any phase of their import. */
    void moveToSwarm(List<ServiceMove> moves) {
        // Record the nodes in the swarm first, because Mure deletes the data locations together with the service.
        moves.forEach(move -> source.update(move.service(),
                current -> current.isParked() && !current.isReturning()
                        ? Optional.of(current.stoppedSpec(move.nodeIds(), true))
                        : Optional.empty()));
        waiter.report("removing from Mure");
        target.remove(moves);
        AtomicBoolean networksRemoved = new AtomicBoolean();
        waiter.withStopGracePeriod(moves).await(() -> {
            List<ImportView> remaining = target.importsOf(moves);
            if (remaining.isEmpty() && !networksRemoved.getAndSet(true)) {
                target.removeNetworks(swarm.overlaysOf(ServiceMove.services(moves)));
            }
            // A service whose tasks do not terminate must not keep the others from serving again.
            List<String> pendingReasons =
                    new ArrayList<>(remaining.stream().map(StepExecutor::stillStoppingReason).toList());
            for (SwarmService service : ServiceMove.services(moves)) {
                if (remaining.stream().noneMatch(view -> view.getArrival().getSwarmServiceId().equals(service.id()))) {
                    source.update(service, current -> restorePlacement(current, pendingReasons));
                }
            }
            return pendingReasons.stream().findFirst();
        });
        waiter.report("running in the swarm");
    }

    private Optional<String> restorePlacement(SwarmService service, List<String> pendingReasons) {
        if (!service.isParked()) {
            return Optional.empty();
        }
        return switch (PlacementRestorer.nextAction(swarm, service, source.tasksOf(service))) {
            case PlacementRestorer.Update(String spec) -> {
                pendingReasons.add(service.name() + ": starting in the swarm");
                yield Optional.of(spec);
            }
            case PlacementRestorer.Wait(String reason) -> {
                pendingReasons.add(reason);
                yield Optional.empty();
            }
        };
    }

    private static String stillStoppingReason(ImportView view) {
        return view.getServiceName() + ": its tasks in Mure have not stopped";
    }
}
