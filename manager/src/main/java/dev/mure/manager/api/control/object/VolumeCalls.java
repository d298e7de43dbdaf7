package dev.mure.manager.api.control.object;

import dev.mure.manager.api.control.ControlMethods;
import dev.mure.manager.operations.object.ReleaseVolume;
import dev.mure.manager.operations.object.RemoveVolume;
import dev.mure.manager.operations.object.VolumeViews;
import dev.mure.v1.ControlGrpc;

/** Handles the Control API calls for volumes. */
public final class VolumeCalls implements ControlMethods.MethodGroup {

    @Override
    public void addTo(ControlMethods methods) {
        methods.list(ControlGrpc.getListVolumesMethod(), (request, state) -> new VolumeViews(state).list(request));
        methods.write(ControlGrpc.getRemoveVolumeMethod(), request -> new RemoveVolume(request.getName()));
        methods.write(ControlGrpc.getReleaseVolumeMethod(), request -> new ReleaseVolume(request.getName()));
    }
}
