package dev.mure.manager.api.control.object;

import dev.mure.manager.api.common.PageCursor;
import dev.mure.manager.api.common.ResultPage;
import dev.mure.manager.api.control.ControlMethods;
import dev.mure.manager.operations.object.BackupViews;
import dev.mure.manager.operations.object.ReleaseSource;
import dev.mure.manager.operations.object.ReleaseVolume;
import dev.mure.manager.operations.object.RemoveVolume;
import dev.mure.manager.operations.object.VolumeViews;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.ListVolumesRequest;
import dev.mure.v1.NamedObject;
import dev.mure.v1.VolumeView;
import java.util.stream.Stream;

/** Handles the Control API calls for volumes. */
public final class VolumeCalls implements ControlMethods.MethodGroup {

    @Override
    public void addTo(ControlMethods methods) {
        methods.list(ControlGrpc.getListVolumesMethod(), VolumeCalls::list);
        methods.write(ControlGrpc.getRemoveVolumeMethod(),
                request -> new RemoveVolume(request.getName(), request.getOutdated()));
        methods.write(ControlGrpc.getReleaseVolumeMethod(), request -> request.getService().isEmpty()
                ? new ReleaseVolume(request.getName())
                : new ReleaseSource(request.getService(), request.getName()));
    }

    public static ResultPage<VolumeView> list(ListVolumesRequest request, ClusterState state) throws RejectedException {
        return ResultPage.of(
                Stream.concat(state.objects(NamedObject.KindCase.VOLUME).stream(),
                        request.getWithBackupsOnly() ? BackupViews.absentVolumes(state) : Stream.empty())
                        .filter(volume -> request.getNamesCount() == 0
                                || request.getNamesList().contains(volume.getName())),
                volume -> PageCursor.of(volume.getName(), volume.getId()), new VolumeViews(state)::view,
                new ResultPage.PageRequest(request.getPageSize(), request.getPageToken()));
    }
}
