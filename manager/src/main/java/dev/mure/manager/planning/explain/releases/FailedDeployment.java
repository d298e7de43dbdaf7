package dev.mure.manager.planning.explain.releases;

import com.google.protobuf.Timestamp;
import com.google.protobuf.util.Timestamps;
import dev.mure.docker.StackLabel;
import dev.mure.manager.planning.images.PushedImages;
import dev.mure.manager.planning.service.StackStates;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.StackRollout;
import java.util.List;
import java.util.Optional;

/** Derives, from the revisions that it left, how a stack's latest deployment was requested. */
public record FailedDeployment(ClusterState state, String stack, StackRollout rollout) {

    /** Returns the rollback that a job's failure at the given time has caused. The job stays failed afterwards. */
    public static Optional<StackRollout> rollbackCausedBy(ClusterState state, Service job, Timestamp failedAt) {
        return StackLabel.stackOf(job.getLabelsList()).filter(_ -> job.hasJob() && !job.hasSchedule())
                .flatMap(name -> state.objectNamed(KindCase.STACK, name)).map(stack -> stack.getStack().getRollout())
                .filter(rollout -> StackStates.isRollback(rollout) && rollout.getFailedService().equals(job.getName())
                        && (!rollout.hasEndedAt() || Timestamps.compare(failedAt, rollout.getEndedAt()) <= 0));
    }

    /** Returns the deployment's {@code --message}; empty if it had none, or none of its revisions is left. */
    public Optional<String> message() {
        return createdRevisions().stream().map(Revision::getMessage).filter(message -> !message.isEmpty()).findFirst();
    }

    /** Returns the command that deploys a fix. */
    public String command() {
        return "mure stack deploy " + (usesBuiltImages() ? "--build " : "") + "-c FILE " + stack;
    }

    private boolean usesBuiltImages() {
        if (state.serviceByName(rollout.getFailedService()).filter(service -> !service.getRemoved()).isEmpty()) {
            // The rollback has removed a new service, and its revisions with it.
            return state.objects(KindCase.IMAGE).stream().anyMatch(this::isBuiltForStack);
        }
        List<Revision> current = rollout.getStepsList().stream()
                .flatMap(step -> state.serviceByName(step.getServiceName()).flatMap(state::currentRevision).stream())
                .toList();
        return hasBuiltImage(createdRevisions()) || hasBuiltImage(current);
    }

    private boolean hasBuiltImage(List<Revision> revisions) {
        return revisions.stream().flatMap(revision -> PushedImages.pinnedBy(state, revision.getTask()).stream())
                .anyMatch(this::isBuiltForStack);
    }

    private boolean isBuiltForStack(NamedObject image) {
        return image.getImage().getOrigin().getStacksList().contains(stack);
    }

    private List<Revision> createdRevisions() {
        return rollout.getStepsList().stream().filter(step -> step.getTouched() && !step.getFilesOnly())
                .flatMap(step -> state.serviceByName(step.getServiceName()).stream()
                        .flatMap(service -> state.revisionsOf(service.getId()).stream())
                        .filter(revision -> revision.getNumber() != step.getBefore().getRevision()))
                .filter(revision -> Timestamps.compare(revision.getMeta().getCreatedAt(), rollout.getStartedAt()) >= 0)
                .toList();
    }
}
