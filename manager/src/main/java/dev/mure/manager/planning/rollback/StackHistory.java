package dev.mure.manager.planning.rollback;

import dev.mure.docker.StackLabel;
import dev.mure.manager.planning.images.PushedImages;
import dev.mure.manager.planning.service.Rotations;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.manager.state.spec.TaskNetworks;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.DeployedService;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Stack;
import dev.mure.v1.StackDeployment;
import dev.mure.v1.StackRollout;
import dev.mure.v1.TaskSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Queries on a stack's deployments, and on whether the stack can return to them. */
public record StackHistory(ClusterState state, Stack stack) {

    /** Returns the numbers of the service's revisions to which the history of its stack refers. */
    public static List<Long> revisionsOf(ClusterState state, Service service) {
        return StackLabel.stackOf(service.getLabelsList()).flatMap(name -> state.objectNamed(KindCase.STACK, name))
                .stream().flatMap(object -> object.getStack().getHistoryList().stream())
                .flatMap(deployment -> deployment.getServicesList().stream())
                .filter(deployed -> deployed.getId().equals(service.getId())).map(DeployedService::getRevision)
                .toList();
    }

    public Optional<StackDeployment> find(long number) {
        return stack.getHistoryList().stream().filter(deployment -> deployment.getNumber() == number).findFirst();
    }

    /** Returns the deployments that completed and were not rolled back, newest first. The first one is in effect. */
    public List<StackDeployment> completed() {
        return stack.getHistoryList().reversed().stream()
                .filter(deployment -> deployment.getOutcome() == StackDeployment.Outcome.COMPLETED).toList();
    }

    /** Returns the completed deployments before the given one, newest first. */
    public Stream<StackDeployment> before(StackRollout later) {
        return completed().stream().filter(deployment -> deployment.getRolloutIndex() < later.getIndex());
    }

    boolean hasBadRelease(StackDeployment deployment) {
        return deployment.getServicesList().stream().anyMatch(this::isBad);
    }

    private boolean isBad(DeployedService deployed) {
        return service(deployed)
                .flatMap(service -> revision(deployed).filter(new ReleaseHistory(state, service)::isBad)).isPresent();
    }

    /** Returns the deployments that gave the service a release, and were not rolled back, newest first. */
    List<StackDeployment> withRelease(Service service, Revision release) {
        List<StackDeployment> candidates = new ArrayList<>();
        for (StackDeployment deployment : completed()) {
            for (DeployedService deployed : deployment.getServicesList()) {
                if (deployed.getId().equals(service.getId()) && revision(deployed)
                        .filter(revision -> Rotations.isSameRelease(state, service, revision, release)).isPresent()) {
                    candidates.add(deployment);
                }
            }
        }
        return candidates;
    }

    /** Returns the record of a service of the deployment whose release has failed nearly all requests. */
    public Optional<String> failedRequests(StackDeployment deployment) {
        for (DeployedService deployed : deployment.getServicesList()) {
            Optional<String> failure = service(deployed).flatMap(service -> revision(deployed)
                    .flatMap(new ReleaseHistory(state, service)::failure));
            if (failure.isPresent()) {
                return Optional.of(deployed.getSettings().getName() + ": " + failure.get());
            }
        }
        return Optional.empty();
    }

    /** Returns the reason why the stack cannot return to the deployment; empty if it can. */
    public Optional<String> unavailable(StackDeployment deployment) {
        if (deployment.getServicesCount() == 0) {
            return Optional.of(deployment.getOutcome() == StackDeployment.Outcome.COMPLETED
                    ? "its settings are no longer retained"
                    : "it did not complete, or its settings are no longer retained");
        }
        for (DeployedService deployed : deployment.getServicesList()) {
            Optional<String> missing = missingPart(deployed);
            if (missing.isPresent()) {
                return missing;
            }
        }
        return Optional.empty();
    }

    private Optional<String> missingPart(DeployedService deployed) {
        String name = deployed.getSettings().getName();
        Optional<TaskSpec> task = service(deployed).flatMap(_ -> revision(deployed)).map(Revision::getTask);
        if (task.isEmpty()) {
            // No rollback runs a job, so it can stay as it is.
            boolean job = deployed.getSettings().hasReplicatedJob() || deployed.getSettings().hasGlobalJob();
            if (job && !deployed.getSettings().hasSchedule()) {
                return Optional.empty();
            }
            return Optional.of(service(deployed).isEmpty()
                    ? "service " + name + " was removed since"
                    : "revision " + deployed.getRevision() + " of " + name + " is no longer retained");
        }
        ContainerSpec container = task.get().getContainer();
        if (!container.getPushedImage().isEmpty() && PushedImages.pinnedBy(state, task.get()).isEmpty()) {
            return Optional.of("its build of image " + container.getImage() + " was removed");
        }
        return FileReference.firstMissing(state, task.get()).map(file -> file + " was removed")
                .or(() -> TaskNetworks.firstMissing(state, task.get())
                        .map(_ -> "a network of " + name + " was removed"));
    }

    /** Returns the service unless it was removed, even if another has its name now. */
    public Optional<Service> service(DeployedService deployed) {
        return state.service(deployed.getId()).filter(service -> !service.getRemoved());
    }

    public Optional<Revision> revision(DeployedService deployed) {
        return state.revision(deployed.getId(), deployed.getRevision());
    }

    /** Returns the names of the jobs that later deployments than the given one have run. */
    public List<String> jobsSince(long number) {
        return stack.getHistoryList().stream().filter(deployment -> deployment.getNumber() > number)
                .flatMap(deployment -> deployment.getJobsList().stream()).distinct().sorted().toList();
    }
}
