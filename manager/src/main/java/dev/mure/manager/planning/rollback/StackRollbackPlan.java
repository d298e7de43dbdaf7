package dev.mure.manager.planning.rollback;

import dev.mure.manager.planning.images.Releases;
import dev.mure.manager.planning.service.Rotations;
import dev.mure.manager.planning.stack.JobRuns;
import dev.mure.manager.planning.stack.ResourceHandovers;
import dev.mure.manager.planning.stack.StackOrder;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.ReleaseText;
import dev.mure.v1.Release;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackStep;
import dev.mure.v1.StackStep.Progress;
import dev.mure.v1.TaskSpec;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Builds a stack's rollback steps. Services that have not been updated yet are skipped. */
public final class StackRollbackPlan {

    /** The target of a service in which a rollback restores nothing else. */
    public static final String PREVIOUS_FILES = "its previous secrets and configs";

    private StackRollbackPlan() {}

    public static List<StackStep> of(ClusterState state, List<StackStep> steps) {
        List<StackStep> rollbackSteps = steps.stream().map(step -> of(state, step)).toList();
        List<StackStep> withHandovers = ResourceHandovers.annotate(state, rollbackSteps);
        // If the handovers form a cycle, drop them: the steps are then rejected with a port conflict instead of waiting
        // for each other.
        boolean acyclic =
                StackOrder.of(withHandovers.stream().map(step -> step.toBuilder().clearDependsOn().build()).toList())
                        .cycle().isEmpty();
        return (acyclic ? withHandovers : rollbackSteps).stream().map(step -> step.toBuilder().clearNext().build())
                .toList();
    }

    private static StackStep of(ClusterState state, StackStep forward) {
        StackStep.Builder step = forward.toBuilder().clearNext().clearGoes().clearTakesOverFrom().clearProgress();
        if (!step.getTouched()) {
            return step.build();
        }
        if (changedOnlyFiles(forward)) {
            return step.setProgress(Progress.WAITING).build();
        }
        step.clearFilesOnly();
        ServiceSpec before = step.getBefore().getSpec();
        if (!step.hasBefore() || isUnfinishedJob(state, forward)) {
            return step.setGoes(true).setProgress(Progress.WAITING).build();
        }
        // A job's work cannot be undone, and restoring its old spec would run it again, unless a schedule is involved.
        boolean scheduled = before.hasSchedule()
                || state.serviceByName(step.getServiceName()).filter(Service::hasScheduleStatus).isPresent();
        return (before.hasReplicatedJob() || before.hasGlobalJob()) && !scheduled
                ? step.build()
                : step.setNext(step.getBefore()).setProgress(Progress.WAITING).build();
    }

    /** Describes the target of each service that a rollback of the deployment changes, for the user. */
    public static List<String> describeTargets(ClusterState state, StackRollout deployment) {
        List<String> lines = new ArrayList<>();
        serviceTargets(state, deployment).forEach((service, target) -> lines.add(service + ": " + target));
        volumeTargets(deployment).forEach((volume, target) -> lines.add("volume " + volume + ": " + target));
        return lines;
    }

    /** Returns the target of each service by its name, in the order of the steps. */
    public static Map<String, String> serviceTargets(ClusterState state, StackRollout deployment) {
        Map<String, String> targets = new LinkedHashMap<>();
        deployment.getStepsList().stream().filter(step -> step.getTouched() && !(step.getGoes() && !step.hasBefore()))
                .forEach(step -> targets.put(step.getServiceName(), describeTarget(state, step)));
        return targets;
    }

    /** Returns the target of each backup policy by the name of its volume. */
    public static Map<String, String> volumeTargets(StackRollout deployment) {
        Map<String, String> targets = new LinkedHashMap<>();
        deployment.getReplacedBackupPoliciesList().forEach(replaced -> targets.putIfAbsent(replaced.getVolume(),
                replaced.hasPolicy() ? "its previous backup policy" : "no further backups"));
        return targets;
    }

    private static String describeTarget(ClusterState state, StackStep step) {
        ServiceSpec before = step.getBefore().getSpec();
        if (!step.hasBefore()) {
            return "removed, because the deployment added it";
        }
        if (changedOnlyFiles(step)) {
            return PREVIOUS_FILES;
        }
        if (RollbackTargets.replacedAbandonedRun(state, step)) {
            return "keeps its image; the job is not run again";
        }
        Release release = Releases.of(state,
                Revision.newBuilder().setTask(before.getTask()).setMessage(step.getBefore().getMessage()).build());
        String image = ReleaseText.withImage(before.getTask().getContainer().getImage(), release);
        List<FileReference> earlierFiles = FileReference.in(before.getTask()).toList();
        List<FileReference> reverted = revertedFiles(state, step);
        String content = FileReference.in(Rotations.keep(state, step.getBefore()).getSpec().getTask())
                .filter(file -> reverted.contains(file) || !earlierFiles.contains(file)).distinct()
                .map(file -> ", with the " + (reverted.contains(file) ? "previous" : "newer") + " content of " + file)
                .collect(Collectors.joining());
        String failure = state.serviceByName(step.getServiceName())
                .flatMap(service -> state.revision(service.getId(), step.getBefore().getRevision())
                        .flatMap(new ReleaseHistory(state, service)::failure))
                .map(record -> "; " + record).orElse("");
        if ((before.hasReplicatedJob() || before.hasGlobalJob()) && !before.hasSchedule()) {
            return step.getGoes() ? "stays removed" : image + " if its run completed; the job is not run again";
        }
        return step.getGoes() || step.getBefore().getRevision() == 0
                ? "restored with " + image + content
                : "revision " + step.getBefore().getRevision() + " (" + image + ")" + content + failure;
    }

    /** Returns the versions that the step's rollback restores, in place of content that came with a deployment. */
    private static List<FileReference> revertedFiles(ClusterState state, StackStep step) {
        TaskSpec target = Rotations.keep(state, step.getBefore()).getSpec().getTask();
        Revision deployed = deployedRevision(state, step);
        return FileReference.in(target).distinct().filter(file -> file.versionIn(deployed.getTask())
                .filter(used -> !used.equals(file) && Rotations.cameWithDeployment(deployed, used)).isPresent())
                .toList();
    }

    private static Revision deployedRevision(ClusterState state, StackStep step) {
        return state.serviceByName(step.getServiceName())
                .flatMap(service -> state.revision(service.getId(), step.getRevision()))
                .orElse(Revision.getDefaultInstance());
    }

    /** Returns a suffix for the message of a failure, which names the content that may have caused it; may be empty. */
    public static String describeContent(ClusterState state, StackStep failed) {
        List<FileReference> reverted = revertedFiles(state, failed);
        if (reverted.isEmpty()) {
            // A job keeps content that the services beside it have rolled back.
            return RolledBackContent.in(state, deployedRevision(state, failed).getTask()).stream()
                    .map(file -> "; it has the content of " + file + " that was rolled back")
                    .collect(Collectors.joining());
        }
        return reverted.stream().map(file -> "; the new content of " + file + " is rolled back too")
                .collect(Collectors.joining());
    }

    /**
     * True if the step changed only secret and config versions. False if a deployment that this one superseded changed
     * more of the service.
     */
    public static boolean changedOnlyFiles(StackStep step) {
        return step.getFilesOnly() && step.hasBefore() && !step.getBefore().hasSpec();
    }

    /**
     * True if the step's job has not finished its run. The rollback handles such a job as soon as it is not running;
     * otherwise it would retry against the previous release.
     */
    public static boolean isUnfinishedJob(ClusterState state, StackStep step) {
        return step.getTouched() && !step.getBefore().getSpec().hasSchedule() && state
                .serviceByName(step.getServiceName())
                .filter(service -> !service.hasScheduleStatus())
                .filter(service -> service.hasJob() && startedRun(step, service) && !JobRuns.isFinished(state, service))
                .isPresent();
    }

    /** True if the step gave the service a new revision, or took over a job that was left unfinished. */
    public static boolean startedRun(StackStep step, Service service) {
        return service.getRevision() != step.getBefore().getRevision()
                || step.getBefore().getDeployed().getUnfinishedRevision() > 0;
    }
}
