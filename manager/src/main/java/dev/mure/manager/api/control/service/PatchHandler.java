package dev.mure.manager.api.control.service;

import dev.mure.manager.api.common.ClusterReads;
import dev.mure.manager.api.common.IdempotentRequest;
import dev.mure.manager.api.control.ControlMethods;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.operations.service.ServicePatch;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.PatchServiceRequest;
import dev.mure.v1.Service;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse;

/**
 * Translates a patch into an {@link UpdateService}. The patch is applied twice: first to find the image and the volumes
 * to query, and again in the decision, so that it neither conflicts with a concurrent change nor overwrites one.
 */
record PatchHandler(ClusterReads reads, ImageResolver images, HazardChecks checks)
        implements
            ControlMethods.WriteHandler<PatchServiceRequest, UpdateServiceResponse> {

    @Override
    public Decision<UpdateServiceResponse> decision(PatchServiceRequest request)
            throws RejectedException, InterruptedException {
        ServicePatch patch = ServicePatch.of(request);
        ClusterState state = reads.stale();
        Service queried = ObjectLookup.service(state, request.getService());
        UpdateServiceRequest pinned = images.pin(patch.toUpdate(state, queried));
        ResolvedImage image = IdempotentRequest.isApplied(state, ControlGrpc.getPatchServiceMethod(), request)
                ? ResolvedImage.NONE
                : images.resolve(pinned);
        return checks.of(patch.decision(queried, pinned.getSpec(), image), pinned.getSpec(), false);
    }
}
