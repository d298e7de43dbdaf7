package dev.mure.manager.operations.service;

import dev.mure.client.outcome.CurrentRollout;
import dev.mure.client.outcome.UpdateGoals;
import dev.mure.manager.operations.NextState;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.operations.SentFields;
import dev.mure.manager.operations.domain.DomainChecks;
import dev.mure.manager.operations.domain.ProtectionWarnings;
import dev.mure.manager.planning.access.HostExposure;
import dev.mure.manager.planning.images.ImageOrigins;
import dev.mure.manager.planning.images.PushedImages;
import dev.mure.manager.planning.judging.ServingRecords;
import dev.mure.manager.planning.judging.TrafficWatches;
import dev.mure.manager.planning.rollback.RevisionMarks;
import dev.mure.manager.planning.rollout.RolloutControl;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.service.ImportPhases;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.service.Rotations;
import dev.mure.manager.planning.service.TaskPolicies;
import dev.mure.manager.planning.traffic.DomainHandover;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.DomainPorts;
import dev.mure.manager.state.spec.ExpandedSpec;
import dev.mure.manager.state.spec.StoredSpec;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.node.registry.ImageName;
import dev.mure.spec.ServiceMessage;
import dev.mure.spec.SpecDefaults;
import dev.mure.spec.SpecValidation;
import dev.mure.v1.ImageChoice;
import dev.mure.v1.ImageDetails;
import dev.mure.v1.IngressPort;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.PortConfig;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.UpdateConfig;
import dev.mure.v1.UpdateGoal;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse;
import dev.mure.v1.UpdateServiceResponse.Effect;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Replaces the spec of a service.
 *
 * <p>A changed task spec becomes a new revision; the rollout planner starts its rollout and takes over any unfinished
 * one. Any other update may {@linkplain #resumes resume} a paused rollout. A changed update policy also applies to a
 * rollout in progress.
 *
 * @param image the resolved image; a digest that differs from the current revision's is a change like any other
 * @param keepsRun true if a job continues its run regardless of what changes; otherwise it continues only if it has a
 *     schedule, or if just its placement changes
 * @param rotation true if the update rolls out {@linkplain Rotations rotated} content, which rollbacks keep
 */
public record UpdateService(UpdateServiceRequest request, ResolvedImage image,
        boolean keepsRun, boolean rotation) implements Decision<UpdateServiceResponse> {

    public UpdateService(UpdateServiceRequest request, ResolvedImage image) {
        this(request, image, false, false);
    }

    @Override
    public DecisionResult<UpdateServiceResponse> decide(ClusterState pending, long nowMillis) throws RejectedException {
        Service service = ObjectLookup.service(pending, request.getService());
        CreateRun.requireNotOneOff(service);
        requireExpectedVersion(service);
        if (ImportPhases.isInProgress(service)) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, "service " + service.getName()
                    + " is being imported from Docker Swarm: let 'mure import' finish, or run it again");
        }
        RequestChecks.requireValid(() -> SpecValidation.check(request.getSpec()));
        RequestChecks.requireValidMessage(request.getMessage());
        ScheduleChange.requireValid(request.getSpec());
        ServiceSpec before = SpecDefaults.complete(new ServiceViews(pending).spec(service));
        ServiceSpec after = SpecDefaults.complete(
                ResolvedSpec.of(pending, service.getId(), request.getSpec()), before);
        requireSameIdentity(before, after);
        if (after.getSerializedSize() > before.getSerializedSize()) {
            RequestChecks.requireValid(() -> SpecValidation.checkSize(after));
        }
        DomainChecks.check(pending, service.getId(), before, after, request.getTakeOverDomains());
        ResolvedSpec.requireCompatibleVolumes(pending, before.getTask(), after.getTask());
        RequestLogin login = RequestLogin.of(request);
        login.validateFor(after.getTask());
        String digest = pending.currentRevision(service).map(Revision::getImageDigest).orElse("");
        boolean sameImage = image.digest().isEmpty() || image.digest().get().equals(digest);
        if (!sameImage || !TaskPolicies.equalIgnoringPolicies(before.getTask(), after.getTask())) {
            List<String> warnings = new ArrayList<>(LostNodes.check(pending, before.getTask(), after));
            warnings.addAll(new ScheduleChange(pending, service, after).warnings());
            ImageOrigins.otherStackWarning(pending, before.getTask(), after).ifPresent(warnings::add);
            warnings.addAll(HostExposure.warningsAtChange(pending, before, after));
            CurrentSpec current = new CurrentSpec(pending, service);
            boolean continuesRun = keepsRun || (sameImage
                    && current.continuesRun(TaskPolicies.withPolicies(after.getTask(), before.getTask())));
            boolean keepsImage = continuesRun && sameImage && hasSameImageName(before, after);
            return newRevision(pending, service, after, login, keepsImage ? digest : nextDigest(before, after, digest),
                    continuesRun || after.hasSchedule() ? current.run() : 0, warnings, nowMillis);
        }
        // The next run of a scheduled job opens the new ports.
        Optional<String> affectedNode = UnreachablePorts.findAffectedNode(pending, service, before, after)
                .filter(_ -> !after.hasSchedule());
        return affectedNode.isPresent()
                ? newRevision(pending, service,
                        after.toBuilder().setTask(UnreachablePorts.forceReplacement(after.getTask())).build(),
                        login, digest, 0, List.of(UnreachablePorts.warning(affectedNode.get())), nowMillis)
                : updateInPlace(pending, service, before, after, login, nowMillis);
    }

    /** Returns the rejection for a service that was changed since the client read it. */
    static RejectedException outOfSequence(Service service, long version) {
        return new RejectedException(RejectedException.Kind.CONFLICT,
                "update out of sequence: service " + service.getName()
                        + " is at version " + service.getSpecVersion() + ", not " + Long.toUnsignedString(version)
                        + ": read it again and retry the change");
    }

    private void requireExpectedVersion(Service service) throws RejectedException {
        if (service.getSpecVersion() != request.getSpecVersion()) {
            throw outOfSequence(service, request.getSpecVersion());
        }
        if (request.getIfRevision() != 0 && request.getIfRevision() != service.getRevision()) {
            throw new RejectedException(RejectedException.Kind.CONFLICT,
                    "if-revision: service " + service.getName() + " is at revision "
                            + service.getRevision() + ", not " + Long.toUnsignedString(request.getIfRevision())
                            + ": check what changed and retry the update");
        }
    }

    private static void requireSameIdentity(ServiceSpec before, ServiceSpec after) throws RejectedException {
        RequestChecks.require(after.getName().equals(before.getName()),
                "renaming services is not supported: this one is called " + before.getName());
        RequestChecks.require(after.getModeCase() == before.getModeCase(),
                "service mode change is not allowed: remove the service and create it again");
    }

    /** Returns the image digest of a new revision; empty if its first task resolves the digest. */
    private String nextDigest(ServiceSpec before, ServiceSpec after, String currentDigest) {
        boolean kept = request.getImageChoice() == ImageChoice.IMAGE_CHOICE_KEEP && hasSameImageName(before, after);
        return image.digest().orElse(kept ? currentDigest : "");
    }

    private static boolean hasSameImageName(ServiceSpec before, ServiceSpec after) {
        return ImageName.isSameImage(before.getTask().getContainer().getImage(),
                after.getTask().getContainer().getImage());
    }

    /**
     * @param continuesRun the job run that the revision continues; 0 for none
     */
    private DecisionResult<UpdateServiceResponse> newRevision(ClusterState pending, Service service, ServiceSpec after,
            RequestLogin login, String digest, long continuesRun, List<String> warnings, long nowMillis) {
        long number = 1 + pending.revisionsOf(service.getId()).stream()
                .mapToLong(Revision::getNumber)
                .reduce(service.getRevision(), Math::max);
        SentFields sent = sentFields(pending, service, after, digest);
        TargetRecords targets = new TargetRecords(pending, service);
        Revision revision = sent.storeIn(Revision.newBuilder())
                .setServiceId(service.getId())
                .setNumber(number)
                .setPredecessor(service.getRevision())
                .setMessage(request.getMessage())
                .setTask(after.getTask())
                .setImageDigest(digest)
                .addAllTargetPorts(targets.of(after.getEndpoint()))
                .setContinuesRun(continuesRun)
                .addAllReplacedFiles(
                        Rotations.replacedFiles(pending.currentRevision(service).orElse(Revision.getDefaultInstance()),
                                after.getTask(), rotation))
                .setFailedRequests(ServingRecords.inheritedFailure(pending, service, after.getTask(), digest))
                .setTagMoved(CurrentSpec.hasTagMoved(pending.revisionsOf(service.getId()), after.getTask(), digest))
                .setHostnameIsNodeName(
                        ExpandedSpec.hostnameIsNodeName(pending.currentRevision(service), after.getTask()))
                .build();
        List<Mutation> mutations = new ArrayList<>(applyPolicies(pending, service, after));
        if (TaskStates.hasIngress(service.getEndpoint())) {
            // The record of the outgoing revision lacks what it has served since, or is missing after an upgrade.
            mutations.addAll(targets.refresh(NextState.of(pending, mutations, nowMillis), service));
        }
        mutations.add(Mutation.newBuilder().setPutRevision(
                image.withDetails(revision, pending.currentRevision(service), request.getImageChoice())).build());
        mutations.add(putService(pending, service, after, sent, number, continuesRun == 0, nowMillis));
        mutations.addAll(login.storeMutations(service.getId()));
        return result(pending, service, Effect.NEW_REVISION, number, mutations, warnings);
    }

    private DecisionResult<UpdateServiceResponse> updateInPlace(ClusterState pending, Service service,
            ServiceSpec before,
            ServiceSpec after, RequestLogin login, long nowMillis) throws RejectedException {
        List<Mutation> mutations = new ArrayList<>();
        boolean changed = !after.equals(before);
        if (changed || request.hasSent()) {
            Optional<Revision> current = pending.currentRevision(service);
            SentFields sent = sentFields(pending, service, after, current.map(Revision::getImageDigest).orElse(""));
            mutations.addAll(applyPolicies(pending, service, after));
            current.filter(revision -> !sent.storeIn(revision.toBuilder()).build().equals(revision))
                    .map(revision -> sent.storeIn(revision.toBuilder())
                            .setTask(TaskPolicies.withPolicies(revision.getTask(), after.getTask())))
                    .ifPresent(revision -> mutations.add(Mutation.newBuilder().setPutRevision(revision).build()));
            mutations.add(putService(pending, service, after, sent, service.getRevision(), false, nowMillis));
            updateRolloutPolicy(pending, service, before, after).ifPresent(mutations::add);
        }
        if (changed && !onlyScales(before, after)) {
            // Errors from now on may be due to this update rather than to the revision.
            pending.rollout(service.getId()).filter(TrafficWatches::continuesAfterCompletion)
                    .ifPresent(watched -> mutations
                            .add(Mutation.newBuilder().setPutRollout(TrafficWatches.end(watched.toBuilder())).build()));
        }
        if (!after.getEndpoint().equals(before.getEndpoint())) {
            ClusterState next = NextState.of(pending, mutations, nowMillis);
            mutations.addAll(
                    new TargetRecords(pending, service).refresh(next, next.service(service.getId()).orElseThrow()));
        }
        int specMutationCount = mutations.size();
        if (pending.rollout(service.getId()).filter(rollout -> resumes(rollout, before, after)).isPresent()) {
            mutations.addAll(resume(NextState.of(pending, mutations, nowMillis), service.getId(), nowMillis));
        }
        boolean resumed = !changed && mutations.size() > specMutationCount;
        mutations.addAll(login.storeMutations(service.getId()));
        if (image.details().isPresent()) {
            NextState.of(pending, mutations, nowMillis).currentRevision(service).flatMap(image::widenPlatforms)
                    .ifPresent(widened -> mutations.add(Mutation.newBuilder().setPutRevision(widened).build()));
        }
        Effect effect = !changed && mutations.size() == specMutationCount ? Effect.UNCHANGED : Effect.SPEC_CHANGED;
        if (effect == Effect.UNCHANGED) {
            image.requireUpToDate();
        }
        return result(pending, service, resumed ? Effect.RESUMED : effect, service.getRevision(), mutations,
                List.of());
    }

    private static List<Mutation> applyPolicies(ClusterState pending, Service service, ServiceSpec after) {
        return RevisionMarks.toMutations(TaskPolicies.applyToRevisions(pending, service, after.getTask()));
    }

    /**
     * An identical spec is a request to resume. A change other than scaling may have fixed a failure, but approves no
     * stage and overrules no user, except through Docker's API, which behaves like Docker.
     */
    private boolean resumes(Rollout rollout, ServiceSpec before, ServiceSpec after) {
        if (request.getKeepPaused() || !RolloutStates.isPaused(rollout)) {
            return false;
        }
        if (after.equals(before)) {
            return true;
        }
        return !onlyScales(before, after)
                && (request.hasSent() || !CurrentRollout.isIntentional(rollout.getPauseCause()));
    }

    /**
     * Applies the new policy to an unfinished rollout, if the policy that the rollout uses (update or rollback) has
     * changed.
     */
    private static Optional<Mutation> updateRolloutPolicy(ClusterState pending, Service service, ServiceSpec before,
            ServiceSpec after) {
        return pending.rollout(service.getId())
                .filter(RolloutStates::isUnfinished)
                .filter(rollout -> !policyFor(rollout, after).equals(policyFor(rollout, before)))
                .map(rollout -> rollout.toBuilder().setPolicy(policyFor(rollout, after)).build())
                .map(rollout -> Mutation.newBuilder().setPutRollout(rollout).build());
    }

    private static UpdateConfig policyFor(Rollout rollout, ServiceSpec spec) {
        return RolloutStates.isRollback(rollout) ? spec.getRollback() : spec.getUpdate();
    }

    private static boolean onlyScales(ServiceSpec before, ServiceSpec after) {
        return after.toBuilder().setReplicated(before.getReplicated()).build().equals(before);
    }

    private static List<Mutation> resume(ClusterState state, String serviceId, long nowMillis)
            throws RejectedException {
        Service service = state.service(serviceId).orElseThrow();
        return ControlRollout.mutationsOf(RolloutControl.resume(state, service, nowMillis));
    }

    /** Returns the details of the image that the service runs after the update. */
    private ImageDetails imageDetails(ClusterState pending, Service service, long revision, List<Mutation> mutations) {
        return image.details().or(() -> pending.revision(service.getId(), revision)
                .or(() -> mutations.stream().map(Mutation::getPutRevision)
                        .filter(put -> put.getNumber() == revision).findFirst())
                .map(Revision::getImageDetails)).orElse(ImageDetails.getDefaultInstance());
    }

    /**
     * An update that does not come through the Docker API keeps the record, which remains valid for the unchanged
     * fields.
     */
    private SentFields sentFields(ClusterState pending, Service service, ServiceSpec after, String digest) {
        if (request.hasSent()) {
            return SentFields.of(pending, request.getSpec(), request.getSent(), after);
        }
        Optional<Revision> current = pending.currentRevision(service);
        SentFields kept = SentFields.of(service, current);
        Revision next = Revision.newBuilder().setTask(after.getTask()).setImageDigest(digest).build();
        return current.map(PushedImages::digest).equals(Optional.of(PushedImages.digest(next)))
                ? kept
                : kept.withoutImage();
    }

    private static Mutation putService(ClusterState pending, Service service, ServiceSpec after, SentFields sent,
            long revision, boolean startsOrdinaryRun, long nowMillis) {
        Service.Builder updated = sent.storeIn(service.toBuilder()).clearScheduleStatus();
        new ScheduleChange(pending, service, after).status(startsOrdinaryRun, nowMillis)
                .ifPresent(updated::setScheduleStatus);
        return Mutation.newBuilder()
                .setPutService(DomainHandover.markPending(pending, StoredSpec.copyInto(updated, after))
                        .setRevision(revision)
                        .setPrevious(PreviousSpecs.of(pending, service, revision).setUpdatedClockMillis(nowMillis)))
                .build();
    }

    private DecisionResult<UpdateServiceResponse> result(ClusterState pending, Service service, Effect effect,
            long revision, List<Mutation> mutations, List<String> warnings) {
        UpdateServiceResponse response = UpdateServiceResponse.newBuilder()
                .setId(service.getId())
                .setEffect(effect)
                .setRevision(revision)
                .setForcedRun(forcedRun(service, mutations))
                .setIndex(NextState.index(pending, mutations))
                .setSpecVersion(NextState.specVersion(pending, service, mutations))
                .setLookupError(image.failedLookup().orElse(""))
                .addAllWarnings(image.warnings())
                .addAllWarnings(AnonymousVolumes.onUpdate(request.getSpec(),
                        imageDetails(pending, service, revision, mutations)))
                .addAllWarnings(InheritedHealthCheck.warnings(request.getSpec(),
                        imageDetails(pending, service, revision, mutations)))
                .addAllWarnings(warnings)
                .addAllWarnings(ProtectionWarnings.of(pending, mutations))
                .addAllWarnings(SpecWarnings.of(pending, request.getSpec(),
                        imageDetails(pending, service, revision, mutations)))
                .addAllWarnings(PinnedNetworks.sharedAliases(pending, service.getId(), request.getSpec()))
                .build();
        UpdateGoal goal = effect == Effect.UNCHANGED && repeatsUpdate(pending, service)
                ? UpdateGoals.update(revision)
                : goalOf(response);
        return new DecisionResult<>(mutations, Optional.empty(), response.toBuilder().setGoal(goal).build());
    }

    private static UpdateGoal goalOf(UpdateServiceResponse response) {
        if (response.getForcedRun() != 0) {
            return UpdateGoals.run(response.getForcedRun());
        }
        return switch (response.getEffect()) {
            case NEW_REVISION, RESUMED -> UpdateGoals.update(response.getRevision());
            case SPEC_CHANGED, UNCHANGED, UNRECOGNIZED -> UpdateGoals.stable();
        };
    }

    /** True if the request deploys the image of an update that has not succeeded, whose outcome it then shares. */
    private boolean repeatsUpdate(ClusterState pending, Service service) {
        return request.getImageChoice() == ImageChoice.IMAGE_CHOICE_LOOK_UP && pending.rollout(service.getId())
                .filter(rollout -> rollout.getToRevision() == service.getRevision()
                        && !RolloutStates.isRollback(rollout))
                .filter(rollout -> RolloutStates.isUnfinishedUpdate(rollout)
                        || ServingRecords.currentFailure(pending, service).isPresent())
                .isPresent();
    }

    /** Returns the number of the scheduled run that the mutations start; 0 if they start none. */
    private static long forcedRun(Service before, List<Mutation> mutations) {
        return mutations.stream()
                .mapToLong(mutation -> CurrentSpec.scheduledRun(mutation.getPutService().getScheduleStatus()))
                .filter(number -> number > CurrentSpec.scheduledRun(before.getScheduleStatus()))
                .findFirst()
                .orElse(0);
    }

    /**
     * Detects new target ports at which running tasks cannot be reached, because some runtimes open ports only when a task
     * starts.
     */
    private static final class UnreachablePorts {

        private record Target(boolean udp, int port) {}

        private UnreachablePorts() {}

        /** Returns the name of a node with such a task; empty if no task has to be replaced. */
        static Optional<String> findAffectedNode(ClusterState state, Service service, ServiceSpec before,
                ServiceSpec after) {
            return targets(before).containsAll(targets(after))
                    ? Optional.empty()
                    : state.tasksOfService(service.getId())
                            .stream()
                            .filter(TaskStates::occupiesNode)
                            .flatMap(task -> state.node(task.getNodeId()).stream())
                            .filter(node -> opensPortsOnlyAtStart(node.getDescription()))
                            .map(Node::getName)
                            .sorted()
                            .findFirst();
        }

        private static Set<Target> targets(ServiceSpec spec) {
            return DomainPorts.withTargets(spec.getEndpoint()).stream().map(UnreachablePorts::target)
                    .collect(Collectors.toSet());
        }

        private static Target target(IngressPort port) {
            return new Target(port.getProtocol() == PortConfig.Protocol.UDP, port.getTargetPort());
        }

        private static boolean opensPortsOnlyAtStart(NodeDescription node) {
            return node.getPortsAtStart() || node.getRuntime().equals("process");
        }

        /** Returns the task spec with a forced update, so that its tasks are replaced. */
        static TaskSpec forceReplacement(TaskSpec task) {
            return task.toBuilder().setForceUpdate(task.getForceUpdate() + 1).build();
        }

        static String warning(String node) {
            return ServiceMessage
                    .aboutPorts("the service's tasks will be replaced, because the running tasks on " + node
                            + " can't publish a new port without a restart");
        }
    }
}
