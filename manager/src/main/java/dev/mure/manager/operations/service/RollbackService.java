package dev.mure.manager.operations.service;

import dev.mure.manager.operations.NextState;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.planning.images.Releases;
import dev.mure.manager.planning.rollback.RollbackTargets;
import dev.mure.manager.planning.rollout.Rollback;
import dev.mure.manager.planning.scheduler.InPlaceUpdates;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.service.Rotations;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Mutation;
import dev.mure.v1.Revision;
import dev.mure.v1.RollbackServiceRequest;
import dev.mure.v1.RollbackServiceResponse;
import dev.mure.v1.Service;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Makes an older revision current again. Without a revision number, the target is the last revision that worked, not
 * simply the previous one. A rollback to another release keeps rotated content. First checks that the cluster can still
 * run the target.
 *
 * @param stackReason the message for the user, if the rollback is part of a stack's
 */
public record RollbackService(RollbackServiceRequest request,
        Optional<String> stackReason) implements Decision<RollbackServiceResponse> {

    public RollbackService(RollbackServiceRequest request) {
        this(request, Optional.empty());
    }

    @Override
    public DecisionResult<RollbackServiceResponse> decide(ClusterState pending, long nowMillis)
            throws RejectedException {
        Service service = ObjectLookup.service(pending, request.getService());
        if (request.getSpecVersion() != 0 && request.getSpecVersion() != service.getSpecVersion()) {
            throw UpdateService.outOfSequence(service, request.getSpecVersion());
        }
        if (service.hasJob()) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, "service " + service.getName()
                    + " is a job and can't be rolled back: " + (service.hasSchedule()
                            ? "update it with the earlier settings, which its next run then uses"
                            : "update it to run it again"));
        }
        RollbackTargets targets = new RollbackTargets(pending, service);
        Revision chosen = target(pending, service);
        // A stack has chosen the content already.
        boolean keepsContent = request.getKeepContent() || (stackReason.isEmpty() && targets.changesRelease(chosen));
        Revision target = keepsContent ? targets.withRotatedContent(chosen) : chosen;
        if (target.getNumber() == service.getRevision()) {
            return alreadyCurrent(pending, service);
        }
        RevisionRequirements.require(pending, service, target);
        boolean undoes = targets.undoTarget().equals(Optional.of(chosen));
        Service recorded =
                service.toBuilder().setPrevious(PreviousSpecs.of(pending, service, target.getNumber())).build();
        List<Mutation> mutations = stackReason.isPresent()
                ? Rollback.to(pending, recorded, target, stackReason.get(), nowMillis)
                : Rollback.manuallyTo(pending, recorded, target, undoes, nowMillis);
        ClusterState after = NextState.of(pending, mutations, nowMillis);
        return new DecisionResult<>(mutations, Optional.empty(), response(service, target.getNumber())
                .setImage(target.getTask().getContainer().getImage())
                .setRelease(Releases.of(pending, target))
                .setUndoesRollback(undoes)
                .addAllWarnings(restartWarning(pending, service, target).stream().toList())
                .addAllWarnings(
                        stackReason.isPresent() ? List.of() : ControlRollout.stackWarning(after, service, nowMillis))
                .addAllWarnings(keptContent(chosen, target).stream().toList())
                .addAllWarnings(warnings(pending, service, target))
                .addAllWarnings(InPlaceUpdates.predict(after, after.service(service.getId()).orElseThrow(), nowMillis)
                        .stream().toList())
                .setIndex(NextState.index(pending, mutations))
                .setSpecVersion(NextState.specVersion(pending, service, mutations))
                .build());
    }

    private Optional<String> restartWarning(ClusterState pending, Service service, Revision target) {
        if (!undoesOnlyRestart(pending, service, target)) {
            return Optional.empty();
        }
        String image = target.getTask().getContainer().getImage();
        long restarts = pending.currentRevision(service).orElseThrow().getTask().getForceUpdate();
        String warning = "this only " + (target.getTask().getForceUpdate() < restarts ? "undoes" : "repeats")
                + " a restart, so " + image + " keeps running";
        Optional<Revision> release = previousRelease(pending, service, target);
        if (release.isEmpty()) {
            return Optional.of(warning);
        }
        long number = release.get().getNumber();
        String previousImage = release.get().getTask().getContainer().getImage();
        return Optional
                .of(warning + "; to return to " + (previousImage.equals(image) ? "revision " + number : previousImage)
                        + ": mure service rollback --to " + number + ' ' + service.getName());
    }

    /** Returns the last good release, if the request's default target differs from the current one only by a restart. */
    public Optional<Revision> previousRelease(ClusterState state, Service service, Revision target) {
        if (!undoesOnlyRestart(state, service, target)) {
            return Optional.empty();
        }
        return new RollbackTargets(state, service).lastGoodRelease(
                release -> !CurrentSpec.equal(release, target) && !CurrentSpec.differByRestart(release, target));
    }

    private boolean undoesOnlyRestart(ClusterState state, Service service, Revision target) {
        return request.getToRevision() == 0 && stackReason.isEmpty()
                && CurrentSpec.differByRestart(state.currentRevision(service).orElseThrow(), target);
    }

    /** Explains why the service gets another revision than the one that the user expects. */
    private Optional<String> keptContent(Revision chosen, Revision target) {
        if (request.getKeepContent() || chosen.getNumber() == target.getNumber()) {
            return Optional.empty();
        }
        List<FileReference> old = FileReference.in(chosen.getTask()).toList();
        return Optional.of("revision " + chosen.getNumber() + " returns as revision " + target.getNumber()
                + ", which keeps the updated content of " + FileReference.in(target.getTask())
                        .filter(file -> !old.contains(file)).distinct().map(FileReference::toString)
                        .collect(Collectors.joining(" and ")));
    }

    private static List<String> warnings(ClusterState pending, Service service, Revision target) {
        List<FileReference> current =
                FileReference.in(pending.currentRevision(service).orElseThrow().getTask()).toList();
        List<String> warnings = new ArrayList<>();
        if (!target.getFailedRequests().isEmpty()) {
            warnings.add(target.getFailedRequests() + ", and has not served well since");
        }
        for (FileReference file : Rotations.outdated(pending, target.getTask())) {
            if (!current.contains(file)) {
                warnings.add("revision " + target.getNumber() + " brings back the old content of " + file + ": '"
                        + file.updateCommand() + "' gives it the current content again");
            }
        }
        return warnings;
    }

    private Revision target(ClusterState pending, Service service) throws RejectedException {
        if (request.getToRevision() != 0) {
            return ObjectLookup.revision(pending, service, request.getToRevision());
        }
        RollbackTargets targets = new RollbackTargets(pending, service);
        return (request.getKeepContent() ? targets.lastGoodRelease() : targets.manualTarget())
                .orElseThrow(() -> new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                        "service " + service.getName()
                                + " has no stable revision to roll back to: specify a retained revision ("
                                + ObjectLookup.formatRetainedRevisions(pending, service) + ") as to_revision (--to)"
                                + rejectedNote(pending, service)));
    }

    private static String rejectedNote(ClusterState pending, Service service) {
        List<String> rejected = pending.revisionsOf(service.getId()).stream().filter(Revision::getRejected)
                .map(revision -> Long.toString(revision.getNumber())).toList();
        return rejected.isEmpty() ? "" : "; rejected earlier: " + String.join(", ", rejected);
    }

    /**
     * Handles a target that is already the current revision. Slots that do not run it yet are left to the existing
     * rollout.
     */
    private static DecisionResult<RollbackServiceResponse> alreadyCurrent(ClusterState pending, Service service)
            throws RejectedException {
        CurrentSpec current = new CurrentSpec(pending, service);
        boolean allUpToDate = pending.tasksOfService(service.getId())
                .stream()
                .filter(TaskStates::isDesired)
                .allMatch(current::isUpToDate);
        if (!allUpToDate) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, "service " + service.getName()
                    + " is already moving to revision " + service.getRevision()
                    + ": resume its rollout, or specify another revision as to_revision (--to)");
        }
        return DecisionResult.unchanged(
                response(service, service.getRevision()).setUnchanged(true).setIndex(pending.index())
                        .setSpecVersion(service.getSpecVersion()).build());
    }

    private static RollbackServiceResponse.Builder response(Service service, long revision) {
        return RollbackServiceResponse.newBuilder().setId(service.getId()).setRevision(revision);
    }
}
