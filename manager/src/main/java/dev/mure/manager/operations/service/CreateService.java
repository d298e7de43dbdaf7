package dev.mure.manager.operations.service;

import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.operations.SentFields;
import dev.mure.manager.operations.domain.DomainChecks;
import dev.mure.manager.operations.domain.ProtectionWarnings;
import dev.mure.manager.planning.access.HostExposure;
import dev.mure.manager.planning.images.ImageOrigins;
import dev.mure.manager.planning.traffic.DomainHandover;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.ExpandedSpec;
import dev.mure.manager.state.spec.StoredSpec;
import dev.mure.manager.state.spec.TargetPorts;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.SpecDefaults;
import dev.mure.spec.SpecValidation;
import dev.mure.v1.CreateServiceResponse;
import dev.mure.v1.ImageChoice;
import dev.mure.v1.ImageDetails;
import dev.mure.v1.Mutation;
import dev.mure.v1.Revision;
import dev.mure.v1.ScheduleStatus;
import dev.mure.v1.SentSpec;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.TaskSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Creates a service with its first revision; the planners create its tasks.
 *
 * @param sent present if the request came through the Docker API
 * @param takesOverDomains true if the service may have domains that another one has
 * @param message the user's description of the revision; may be empty
 */
public record CreateService(String id, ServiceSpec spec, RequestLogin login, ResolvedImage image,
        Optional<SentSpec> sent, boolean takesOverDomains, String message)
        implements
            Decision<CreateServiceResponse> {

    public CreateService(String id, ServiceSpec spec, RequestLogin login, ResolvedImage image) {
        this(id, spec, login, image, Optional.empty(), false, "");
    }

    @Override
    public DecisionResult<CreateServiceResponse> decide(ClusterState pending, long nowMillis) throws RejectedException {
        RequestChecks.requireValid(() -> SpecValidation.check(spec));
        RequestChecks.requireValidMessage(message);
        ScheduleChange.requireValid(spec);
        login.validateFor(spec.getTask());
        if (pending.cluster().isEmpty()) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                    "this cluster is not initialised yet");
        }
        if (pending.serviceByName(spec.getName()).isPresent()) {
            throw new RejectedException(RejectedException.Kind.ALREADY_EXISTS,
                    "name conflicts with an existing object: service " + spec.getName() + " already exists");
        }
        ResolvedSpec.requireCompatibleVolumes(pending, TaskSpec.getDefaultInstance(), spec.getTask());
        ServiceSpec full = SpecDefaults.complete(ResolvedSpec.of(pending, id, spec));
        // A client could not send a larger spec back, not even to scale the service.
        RequestChecks.requireValid(() -> SpecValidation.checkSize(full));
        DomainChecks.check(pending, id, ServiceSpec.getDefaultInstance(), full, takesOverDomains);
        SentFields fields = sent.map(sentSpec -> SentFields.of(pending, spec, sentSpec, full)).orElse(SentFields.NONE);
        Service.Builder service =
                StoredSpec.copyInto(fields.storeIn(Service.newBuilder()).setId(id).setName(full.getName()), full)
                        .setRevision(1);
        if (full.hasSchedule()) {
            service.setScheduleStatus(ScheduleStatus.getDefaultInstance());
        }
        Revision revision = fields.storeIn(Revision.newBuilder())
                .setServiceId(id)
                .setNumber(1)
                .setMessage(message)
                .setTask(full.getTask())
                .setImageDigest(image.digest().orElse(""))
                .addAllTargetPorts(TargetPorts.of(full.getEndpoint()).entries())
                .setHostnameIsNodeName(ExpandedSpec.hostnameIsNodeName(Optional.empty(), full.getTask()))
                .build();
        List<Mutation> mutations = new ArrayList<>(login.storeMutations(id));
        mutations.add(Mutation.newBuilder().setPutRevision(
                image.withDetails(revision, Optional.empty(), ImageChoice.IMAGE_CHOICE_UNSPECIFIED)).build());
        mutations.add(Mutation.newBuilder().setPutService(DomainHandover.markPending(pending, service)).build());
        return new DecisionResult<>(mutations, Optional.empty(), CreateServiceResponse.newBuilder()
                .setId(id)
                .setIndex(pending.index() + 1)
                .setSpecVersion(pending.index() + 1)
                .addAllWarnings(image.warnings())
                .addAllWarnings(ProtectionWarnings.of(pending, mutations))
                .addAllWarnings(
                        ImageOrigins.otherStackWarning(pending, TaskSpec.getDefaultInstance(), full).stream().toList())
                .addAllWarnings(HostExposure.warningsAtChange(pending, ServiceSpec.getDefaultInstance(), full))
                .addAllWarnings(AnonymousVolumes.onCreate(spec,
                        image.details().orElse(ImageDetails.getDefaultInstance())))
                .addAllWarnings(
                        InheritedHealthCheck.warnings(spec, image.details().orElse(ImageDetails.getDefaultInstance())))
                .addAllWarnings(
                        SpecWarnings.of(pending, spec, image.details().orElse(ImageDetails.getDefaultInstance())))
                .addAllWarnings(PinnedNetworks.sharedAliases(pending, id, spec))
                .build());
    }
}
