package dev.mure.cli.command.importing;

import dev.mure.cli.command.importing.plan.ServiceMove;
import dev.mure.cli.command.importing.plan.PlacementRestorer;
import dev.mure.cli.command.importing.plan.ImportStep;
import dev.mure.cli.command.importing.plan.SwarmInventory;
import dev.mure.cli.connect.ControlException;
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
record StepExecutor(SourceSwarm source, TargetCluster destination, SwarmInventory swarm, StepWaiter waiting) {

    /**
     * Moves the services of a step to Mure.
     *
     * @param logins registry logins, by registry
     * @throws StepFailedException if the services must be rolled back
     */
    void toMure(ImportStep step, Map<String, RegistryLogin> logins) {
        List<ServiceMove> moves = step.moves();
        waiting.say("preparing containers in Mure");
        prepare(step, logins);

        waiting.say("stopping in the swarm");
        List<ServiceMove> atWork = moves.stream().filter(move -> !move.finished()).toList();
        atWork.forEach(move -> source.update(move.service(), now -> parking(move, now)));
        waiting.forStopOf(moves).untilNo(() -> atWork.stream().map(ServiceMove::service)
                .filter(service -> source.tasksOf(service).stream().anyMatch(task -> task.isAlive() || task.isWanted()))
                .findFirst().map(service -> service.name() + ": its tasks in the swarm have not ended"));

        waiting.say("starting in Mure");
        destination.advance(moves, Arrival.Phase.STARTED);
        waiting.untilNo(() -> missing(moves, Set.of(Progress.UP, Progress.GOOD)));
        watch(moves);
        destination.advance(moves, Arrival.Phase.DONE);
        waiting.say("runs in Mure");
    }

    private void prepare(ImportStep step, Map<String, RegistryLogin> logins) {
        if (!step.begun()) {
            destination.remove(step.moves());
            waiting.untilNo(() -> destination.importsOf(step.moves()).stream().findFirst().map(StepExecutor::ending));
        }
        try {
            destination.create(step, logins);
        } catch (ControlException e) {
            throw e.exitCode().equals(ExitCode.FAILURE) ? new StepFailedException(e.getMessage()) : e;
        }
        waiting.untilNo(() -> missing(step.moves(), Set.of(Progress.UP, Progress.GOOD)));
    }

    /** Monitors the new tasks for as long as an update would, but no longer than the user's timeout. */
    private void watch(List<ServiceMove> moves) {
        try {
            waiting.untilNo(() -> missing(moves, Set.of(Progress.GOOD)));
        } catch (StepFailedException e) {
            if (missing(moves, Set.of(Progress.UP, Progress.GOOD)).isPresent()) {
                throw e;
            }
        }
    }

    /**
     * Returns the spec that parks the service, or empty if it is already parked. Revalidates the service first, because
     * the plan may be minutes old.
     */
    private Optional<String> parking(ServiceMove move, SwarmService now) {
        if (now.isReturning()) {
            throw new StepFailedException(now.name() + ": somebody takes it back");
        }
        if (now.isParked() && now.isStopped()) {
            return Optional.empty();
        }
        List<String> nodes = source.tasksOf(now).stream().filter(SwarmTask::isWanted)
                .sorted(Comparator.comparingLong(SwarmTask::slot)).map(SwarmTask::nodeId).toList();
        boolean elsewhere = now.spec().hasReplicated() && swarm.isBoundToNodes(now) && !nodes.equals(move.nodeIds());
        if (elsewhere || !now.spec().equals(move.service().spec())) {
            throw new StepFailedException(now.name() + ": has changed in the swarm since it was planned");
        }
        return Optional.of(now.stopped(move.nodeIds(), false));
    }

    private Optional<String> missing(List<ServiceMove> moves, Set<Progress> enough) {
        List<ImportView> views = destination.importsOf(moves).stream().filter(view -> !view.getRemoved()).toList();
        if (views.size() < moves.size()) {
            throw new StepFailedException("somebody has removed a service of this step from Mure");
        }
        for (ImportView view : views) {
            if (view.getProgress() == Progress.FAILED) {
                throw new StepFailedException(view.getMessage()
                        + view.getLastOutputList().stream().map("\n  | "::concat).collect(Collectors.joining()));
            }
        }
        return views.stream().filter(view -> !enough.contains(view.getProgress())).findFirst()
                .map(view -> view.getMessage().isEmpty()
                        ? view.getServiceName() + ": is being watched"
                        : view.getMessage());
    }

    /** Rolls services back to the swarm, from any phase of their import. */
    void toSwarm(List<ServiceMove> moves) {
        // Record the nodes in the swarm first, because Mure deletes the data locations together with the service.
        moves.forEach(move -> source.update(move.service(),
                now -> now.isParked() && !now.isReturning()
                        ? Optional.of(now.stopped(move.nodeIds(), true))
                        : Optional.empty()));
        waiting.say("removing from Mure");
        destination.remove(moves);
        AtomicBoolean cleared = new AtomicBoolean();
        waiting.forStopOf(moves).untilNo(() -> {
            List<ImportView> left = destination.importsOf(moves);
            if (left.isEmpty() && !cleared.getAndSet(true)) {
                destination.removeNetworks(swarm.overlaysOf(ServiceMove.services(moves)));
            }
            // A service whose tasks do not terminate must not keep the others from serving again.
            List<String> missing = new ArrayList<>(left.stream().map(StepExecutor::ending).toList());
            for (SwarmService service : ServiceMove.services(moves)) {
                if (left.stream().noneMatch(view -> view.getArrival().getSwarmServiceId().equals(service.id()))) {
                    source.update(service, now -> steer(now, missing));
                }
            }
            return missing.stream().findFirst();
        });
        waiting.say("runs in the swarm");
    }

    private Optional<String> steer(SwarmService service, List<String> missing) {
        if (!service.isParked()) {
            return Optional.empty();
        }
        return switch (PlacementRestorer.next(swarm, service, source.tasksOf(service))) {
            case PlacementRestorer.Update(String spec) -> {
                missing.add(service.name() + ": starts in the swarm");
                yield Optional.of(spec);
            }
            case PlacementRestorer.Wait(String reason) -> {
                missing.add(reason);
                yield Optional.empty();
            }
        };
    }

    private static String ending(ImportView view) {
        return view.getServiceName() + ": its tasks in Mure have not ended";
    }
}
