package dev.mure.manager.planning.rollback;

import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.service.Rotations;
import dev.mure.manager.planning.service.StackStates;
import dev.mure.manager.planning.stack.JobRuns;
import dev.mure.manager.state.spec.DomainPorts;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.manager.state.spec.HostAccessPolicy;
import dev.mure.manager.state.spec.TargetPorts;
import dev.mure.manager.state.spec.TaskNetworks;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.DeployedService;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceVersion;
import dev.mure.v1.StackDeployment;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackRolloutOrBuilder;
import dev.mure.v1.StackStep;
import dev.mure.v1.StackStepOrBuilder;
import dev.mure.v1.TaskSpec;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Chooses the target of every rollback: a revision for a service and, with the static methods, a deployment or a step's
 * revision for a stack. {@link ReleaseHistory} says which releases are bad.
 */
public record RollbackTargets(ClusterState state, Service service) {

    /** Orders revisions by when they last became current. */
    private static final Comparator<Revision> BY_LAST_USE = Comparator
            .comparingLong((Revision revision) -> Math.max(revision.getNumber(), revision.getRestoredAfter()))
            .thenComparingLong(Revision::getRestoredAfter);
    private static final Comparator<Revision> STABLE_LAST = Comparator.comparing(Revision::getStable);

    /**
     * Returns the stable revision that ran last or, if there is none, the last one that all slots ran at least briefly.
     * Skips revisions that are rejected, known to fail their requests, equal to the current one or no longer runnable.
     */
    public Optional<Revision> target() {
        return candidates(this::isAlternative).max(STABLE_LAST.thenComparing(BY_LAST_USE));
    }

    private Stream<Revision> candidates(Predicate<Revision> eligible) {
        // The failure of a rotation may be due to its content, so it does not count against the revision before it.
        return revisions().filter(revision -> (revision.getStable() || revision.hasStableAt())
                && !revision.getRejected() && revision.getFailedRequests().isEmpty()
                && eligible.test(revision)
                && (releases().failure(revision).isEmpty() || releases().isCurrent(revision)));
    }

    /** Returns a revision of the last good release other than the current one. */
    public Optional<Revision> lastGoodRelease() {
        return lastGoodRelease(_ -> true);
    }

    public Optional<Revision> lastGoodRelease(Predicate<Revision> eligible) {
        return lastGood(eligible.and(revision -> !releases().isCurrent(revision) && isAlternative(revision)));
    }

    private Optional<Revision> lastGood(Predicate<Revision> eligible) {
        return candidates(eligible)
                .max(STABLE_LAST.thenComparing(this::lastUse, BY_LAST_USE).thenComparing(BY_LAST_USE));
    }

    /** An earlier good release may have run last as a revision with newer content, which had no time to become stable. */
    private Revision lastUse(Revision good) {
        if (!good.getStable() || releases().isCurrent(good)) {
            return good;
        }
        return releases().revisionsOf(good).stream().filter(used -> !used.getRejected()).max(BY_LAST_USE).orElse(good);
    }

    /** Matches the good revisions that existed when a revision last became current. One may be current again. */
    private Predicate<Revision> goodUpTo(Revision last) {
        long newest = Math.max(last.getNumber(), last.getRestoredAfter());
        return revision -> revision.getNumber() <= newest && revision.getStable() && !releases().isBad(revision)
                && isRunnable(state, revision);
    }

    /**
     * Returns a revision of the last other release that served requests well, if possible without failing since. That is
     * safer than the last good release, which may not have had a single request, and is only the fallback.
     */
    public Optional<Revision> provenTarget() {
        return revisions()
                .filter(revision -> revision.getServedWell() && isAlternative(revision)
                        && !releases().isCurrent(revision))
                .max(Comparator.comparing((Revision revision) -> releases().failure(revision).isEmpty())
                        .thenComparing(BY_LAST_USE))
                .or(() -> lastGoodRelease(revision -> !revision.hasFailing()));
    }

    /** Returns the target to recommend. During an outage, a release that only looks good would prolong it. */
    public Optional<Revision> advisedTarget() {
        boolean isDown = state.currentRevision(service).filter(current -> !current.getFailedRequests().isEmpty())
                .isPresent() || state.rollout(service.getId()).filter(RolloutStates::isRollback).isPresent();
        return isDown ? provenTarget() : lastGoodRelease().or(this::provenTarget);
    }

    /**
     * Returns the target of an automatic rollback or an abort: the earlier content if the update changed nothing else,
     * and otherwise the last good release with the rotated content. That may be a new revision, which the state lacks.
     */
    public Optional<Revision> automaticTarget() {
        return beforeContentUpdate().or(() -> lastGoodRelease().map(this::withRotatedContent));
    }

    /** Returns the last revision that all slots ran, if the current one differs from it only in rotated content. */
    private Optional<Revision> beforeContentUpdate() {
        return revisions()
                .filter(revision -> revision.getNumber() != service.getRevision() && !revision.getRejected()
                        && revision.hasStableAt())
                .max(BY_LAST_USE).filter(revision -> isAlternative(revision) && releases().isCurrent(revision));
    }

    /** Returns a revision of the same release with the rotated content; the state may lack it. */
    public Revision withRotatedContent(Revision target) {
        return withTask(state, target, Rotations.keep(state, service, target.getTask()));
    }

    /** True if the revision differs from the current one in more than rotated content. */
    public boolean changesRelease(Revision target) {
        return !releases().isCurrent(target);
    }

    /**
     * Returns a revision like the given one, but with other versions of its secrets and configs. That is a retained one
     * if possible, and otherwise a new one, which the state lacks.
     */
    public static Revision withTask(ClusterState state, Revision base, TaskSpec task) {
        if (task.equals(base.getTask())) {
            return base;
        }
        Collection<Revision> revisions = state.revisionsOf(base.getServiceId());
        Revision created = base.toBuilder().setTask(task)
                .setNumber(1 + revisions.stream().mapToLong(Revision::getNumber).max().orElseThrow())
                .setPredecessor(state.service(base.getServiceId()).map(Service::getRevision).orElse(0L))
                .setTagMoved(CurrentSpec.hasTagMoved(revisions, task, base.getImageDigest()))
                .clearReplacedFiles().addAllReplacedFiles(Rotations.replacedFiles(base, task, true))
                .clearMeta().clearStable().clearStableAt().clearRejected().clearRestoredAfter().clearFailing()
                .clearFailedRequests().clearServedWell().clearFailureHistory().clearBindRecord().build();
        List<Revision> equal = revisions.stream().filter(revision -> CurrentSpec.equal(revision, created)).toList();
        // Returning to a rejected revision under a new number does not redeem it.
        String failure = equal.stream().max(BY_LAST_USE).map(Revision::getFailedRequests).orElse("");
        return equal.stream().filter(revision -> !revision.getRejected()).max(BY_LAST_USE)
                .orElse(created.toBuilder().setFailedRequests(failure).build());
    }

    /** Returns the target of a manual rollback that names no revision. */
    public Optional<Revision> manualTarget() {
        return undoTarget().or(() -> hasRolledBackToCopy() ? lastGoodRelease() : target());
    }

    /**
     * True if the last rollback has led to a newer revision, as one does that keeps rotated content. There is then no
     * update of content to undo, and the revision that it was copied from would only bring the old content back.
     */
    private boolean hasRolledBackToCopy() {
        return state.rollout(service.getId()).filter(RolloutStates::isRollback)
                .filter(rollout -> rollout.getToRevision() == service.getRevision()
                        && rollout.getToRevision() > rollout.getFromRevision())
                .isPresent() && target().filter(releases()::isCurrent).isPresent();
    }

    /**
     * Returns the revision that the service's last change left, if that was a manual rollback which another one undoes,
     * as in Docker. This is the only rejected revision that a rollback reaches without its number.
     */
    public Optional<Revision> undoTarget() {
        boolean updatedSince = service.getPrevious().hasUpdatedClockMillis();
        return state.rollout(service.getId())
                .filter(rollout -> rollout.getUndoable() && rollout.getToRevision() == service.getRevision()
                        && !updatedSince)
                .flatMap(rollout -> state.revision(service.getId(), rollout.getFromRevision()))
                .filter(this::isAlternative);
    }

    /**
     * False if the revision refers to a removed secret, config or network, needs host access that has been disabled, or
     * has a host port that now serves domains.
     */
    public static boolean isRunnable(ClusterState state, Revision revision) {
        TaskSpec task = revision.getTask();
        return FileReference.firstMissing(state, task).isEmpty() && TaskNetworks.firstMissing(state, task).isEmpty()
                && HostAccessPolicy.allows(state, task) && DomainPorts.findConflict(state, task).isEmpty();
    }

    private boolean isAlternative(Revision revision) {
        return state.currentRevision(service).filter(current -> CurrentSpec.equal(current, revision)).isEmpty()
                && isRunnable(state, revision);
    }

    /** Returns the deployment that gave the service the revision's release, if the stack can return to it. */
    public Optional<StackDeployment> deploymentWith(StackHistory history, Revision release) {
        return newestUsable(history, history.withRelease(service, release).stream());
    }

    /** Returns the newest usable deployment before the one in effect. */
    public static Optional<StackDeployment> previousDeployment(StackHistory history) {
        return newestUsable(history, history.completed().stream().skip(1));
    }

    /** Returns the newest usable deployment before the given one that has no bad release. */
    public static Optional<StackDeployment> lastGoodDeployment(StackHistory history, StackRollout later) {
        return newestUsable(history, history.before(later).filter(deployment -> !history.hasBadRelease(deployment)));
    }

    private static Optional<StackDeployment> newestUsable(StackHistory history, Stream<StackDeployment> newestFirst) {
        return newestFirst.filter(
                deployment -> history.unavailable(deployment).isEmpty() && history.failedRequests(deployment).isEmpty())
                .findFirst();
    }

    /**
     * Returns the deployment to which the whole stack returns, because undoing only the given one would restore a bad
     * release of another deployment. Empty if the steps {@linkplain #forStep choose for themselves}.
     */
    public static Optional<StackDeployment> forStack(StackHistory history, StackRollout deployment) {
        for (StackStep step : deployment.getStepsList()) {
            Optional<Revision> previous = previousRevision(history.state(), step);
            if (previous.isPresent() && !StackStates.isRollback(deployment)) {
                RollbackTargets targets = of(history.state(), previous.get());
                if (targets.releases().isBad(previous.get()) && !targets.isManual(history, previous.get())) {
                    return lastGoodDeployment(history, deployment)
                            .map(target -> withManualUpdates(history, target, deployment));
                }
            }
        }
        return Optional.empty();
    }

    /**
     * Returns the last good release of a step's service, if the step has replaced a release that is bad or unproven,
     * or the service has gone further back already. Empty if the step's own previous version is the target.
     */
    public static Optional<Revision> forStep(StackHistory history, StackRolloutOrBuilder rollout,
            StackStepOrBuilder step) {
        Optional<Revision> previous = previousRevision(history.state(), step);
        ServiceSpec spec = step.getBefore().getSpec();
        if (previous.isEmpty() || !(spec.hasGlobal() || spec.hasReplicated())) {
            return Optional.empty();
        }
        RollbackTargets targets = of(history.state(), previous.get());
        ReleaseHistory releases = targets.releases();
        if (StackStates.isRollback(rollout) && releases.isCurrent(previous.get())) {
            return Optional.empty(); // A retry goes no further back.
        }
        boolean hasLeftStep = !releases.isCurrent(previous.get()) && history.state()
                .revision(targets.service().getId(), step.getRevision()).filter(releases::isCurrent).isEmpty();
        Predicate<Revision> earlier = targets.goodUpTo(previous.get());
        Optional<Revision> returnedTo = targets.lastGood(earlier.and(releases::isCurrent)).filter(_ -> hasLeftStep);
        if (returnedTo.isPresent() || rollout.getReturnsTo() > 0 || releases.isGood(previous.get())) {
            return returnedTo;
        }
        // A completed deployment vouches for its release. A release without replicas had no chance to become good.
        boolean unproven = targets.isManual(history, previous.get())
                && (spec.hasGlobal() || spec.getReplicated().getReplicas() > 0);
        return targets.lastGood(earlier).filter(_ -> unproven || releases.isBad(previous.get()));
    }

    /**
     * True if the step's own previous version is a job's run that never finished. Restoring it would make that run count
     * as done, so the job gets {@linkplain #forJob an earlier version}, or else keeps its image.
     */
    public static boolean replacedAbandonedRun(ClusterState state, StackStep step) {
        ServiceVersion before = step.getBefore();
        return step.getTouched() && !step.getGoes() && state.serviceByName(step.getServiceName())
                .filter(job -> !job.hasScheduleStatus()
                        && JobRuns.isInAbandonedRun(state, job, before.getRevision(), before.getDeployed()))
                .isPresent();
    }

    /** Returns a job as the last completed deployment before the given one had it, if it could still run like that. */
    public static Optional<DeployedService> forJob(StackHistory history, StackRollout deployment, String job) {
        return history.before(deployment).limit(1).flatMap(earlier -> earlier.getServicesList().stream())
                .filter(deployed -> deployed.getSettings().getName().equals(job)
                        && history.service(deployed).isPresent()
                        && history.revision(deployed).filter(found -> isRunnable(history.state(), found)).isPresent())
                .findFirst();
    }

    /** Gives each service of the target its last good release that did not come with one of the undone deployments. */
    private static StackDeployment withManualUpdates(StackHistory history, StackDeployment target,
            StackRollout undone) {
        long nextIndex = history.before(undone).mapToLong(StackDeployment::getRolloutIndex)
                .filter(index -> index > target.getRolloutIndex()).min().orElse(undone.getIndex());
        Map<String, Revision> replaced = new HashMap<>();
        for (StackStep step : undone.getStepsList()) {
            previousRevision(history.state(), step).ifPresent(found -> replaced.put(found.getServiceId(), found));
        }
        StackDeployment.Builder updated = target.toBuilder();
        for (DeployedService.Builder deployed : updated.getServicesBuilderList()) {
            Optional<Service> service = history.service(deployed.build()).filter(found -> !found.hasJob());
            if (service.isEmpty()) {
                continue;
            }
            RollbackTargets targets = new RollbackTargets(history.state(), service.get());
            Revision recorded = history.revision(deployed.build()).orElseThrow();
            Revision current = history.state().currentRevision(service.get()).orElseThrow();
            Predicate<Revision> kept = targets.goodUpTo(replaced.getOrDefault(deployed.getId(), current))
                    .and(good -> good.getMeta().getCreatedVersion() < nextIndex || targets.isManual(history, good));
            Revision last = targets.lastGood(kept).orElse(recorded);
            if (targets.releases().revisionsOf(recorded).stream().allMatch(own -> BY_LAST_USE.compare(own, last) < 0)) {
                deployed.setRevision(last.getNumber())
                        .setSettings(TargetPorts.of(last).applyTo(deployed.getSettings()));
            }
        }
        return updated.build();
    }

    private static Optional<Revision> previousRevision(ClusterState state, StackStepOrBuilder step) {
        return state.serviceByName(step.getServiceName()).filter(_ -> step.getTouched() && !step.getFilesOnly())
                .flatMap(service -> state.revision(service.getId(), step.getBefore().getRevision()));
    }

    private boolean isManual(StackHistory history, Revision release) {
        return history.withRelease(service, release).isEmpty();
    }

    private static RollbackTargets of(ClusterState state, Revision revision) {
        return new RollbackTargets(state, state.service(revision.getServiceId()).orElseThrow());
    }

    private ReleaseHistory releases() {
        return new ReleaseHistory(state, service);
    }

    private Stream<Revision> revisions() {
        return state.revisionsOf(service.getId()).stream();
    }
}
