package dev.mure.manager.state.spec;

import dev.mure.spec.ShareVolumes;
import dev.mure.v1.GlobalJobMode;
import dev.mure.v1.GlobalMode;
import dev.mure.v1.Job;
import dev.mure.v1.ReplicatedJobMode;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceOrBuilder;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceVersion;

/**
 * Converts between a spec and the parts of it that are stored in the service object. The task spec is stored in a
 * revision.
 */
public final class StoredSpec {

    private StoredSpec() {}

    /** Copies everything except the name and the task spec from a complete spec into the service. */
    public static Service.Builder copyInto(Service.Builder service, ServiceSpec spec) {
        if (!service.hasCreatedWithSeveralReplicas()) {
            boolean isNew = service.getModeCase() == Service.ModeCase.MODE_NOT_SET;
            service.setCreatedWithSeveralReplicas(isNew
                    ? spec.hasGlobal() || spec.getReplicated().getReplicas() > 1
                    : hasSeveralReplicas(service));
        }
        service.clearLabels()
                .addAllLabels(spec.getLabelsList())
                .setUpdate(spec.getUpdate())
                .setRollback(spec.getRollback())
                .clearMaxUnavailable()
                .clearShareVolumes()
                .clearSharedTargets()
                .addAllSharedTargets(ShareVolumes.of(spec).targets())
                .clearSchedule()
                .clearEndpoint();
        if (spec.hasSchedule()) {
            service.setSchedule(spec.getSchedule());
        }
        if (spec.hasMaxUnavailable()) {
            service.setMaxUnavailable(spec.getMaxUnavailable());
        }
        if (spec.hasShareVolumes()) {
            service.setShareVolumes(spec.getShareVolumes());
        }
        if (spec.hasEndpoint()) {
            service.setEndpoint(spec.getEndpoint());
        }
        Job.Builder job = Job.newBuilder();
        if (spec.hasJobTimeout()) {
            job.setTimeout(spec.getJobTimeout());
        }
        return switch (spec.getModeCase()) {
            case REPLICATED, MODE_NOT_SET -> service.setReplicated(spec.getReplicated());
            case GLOBAL -> service.setGlobal(spec.getGlobal());
            case REPLICATED_JOB -> service
                    .setReplicated(
                            ReplicatedMode.newBuilder().setReplicas(spec.getReplicatedJob().getTotalCompletions()))
                    .setJob(job.setMaxConcurrent(spec.getReplicatedJob().getMaxConcurrent()));
            case GLOBAL_JOB -> service.setGlobal(GlobalMode.getDefaultInstance()).setJob(job);
        };
    }

    /** Returns the parts of the spec that the service holds; the inverse of {@link #copyInto}. */
    public static ServiceSpec.Builder of(Service service) {
        ServiceSpec.Builder spec = ServiceSpec.newBuilder()
                .setName(service.getName())
                .addAllLabels(service.getLabelsList())
                .setUpdate(service.getUpdate())
                .setRollback(service.getRollback());
        if (service.hasMaxUnavailable()) {
            spec.setMaxUnavailable(service.getMaxUnavailable());
        }
        if (service.hasShareVolumes()) {
            spec.setShareVolumes(service.getShareVolumes());
        }
        if (ShareVolumes.ofLabel(service.getLabelsList()).targets().isEmpty()) {
            spec.addAllSharedTargets(service.getSharedTargetsList());
        }
        if (service.hasEndpoint()) {
            spec.setEndpoint(service.getEndpoint());
        }
        if (service.hasSchedule()) {
            spec.setSchedule(service.getSchedule());
        }
        if (service.getJob().hasTimeout()) {
            spec.setJobTimeout(service.getJob().getTimeout());
        }
        if (service.hasJob()) {
            spec.clearUpdate().clearRollback();
            return service.hasGlobal()
                    ? spec.setGlobalJob(GlobalJobMode.getDefaultInstance())
                    : spec.setReplicatedJob(ReplicatedJobMode.newBuilder()
                            .setMaxConcurrent(service.getJob().getMaxConcurrent())
                            .setTotalCompletions(service.getReplicated().getReplicas()));
        }
        return service.hasGlobal() ? spec.setGlobal(service.getGlobal()) : spec.setReplicated(service.getReplicated());
    }

    /** A global service counts, however few nodes it has at the moment. */
    public static boolean hasSeveralReplicas(ServiceOrBuilder service) {
        return service.hasGlobal() || service.getReplicated().getReplicas() > 1;
    }

    /** Returns the whole spec with the revision's tasks, and its image digest. */
    public static ServiceVersion version(Service service, Revision revision) {
        return ServiceVersion.newBuilder().setSpec(of(service).setTask(revision.getTask()))
                .setImageDigest(revision.getImageDigest()).build();
    }
}
