package dev.mure.manager.operations.object;

import dev.mure.manager.planning.storage.backups.BackupRecords;
import dev.mure.manager.planning.storage.location.VolumeMoves;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.BackupLocation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.VolumeBackups;
import dev.mure.v1.VolumeBackupsView;
import dev.mure.v1.VolumeData;
import java.util.Optional;
import java.util.stream.Stream;

/** Builds the API views of backups, which lack the password. */
public final class BackupViews {

    private BackupViews() {}

    public static Optional<VolumeBackupsView> of(ClusterState state, String volume) {
        return BackupRecords.find(state, volume).map(record -> view(state, record));
    }

    /** Returns a volume without holders for each name that has only backups or a policy. */
    public static Stream<NamedObject> absentVolumes(ClusterState state) {
        return BackupRecords.all(state).stream()
                .filter(record -> state.objectNamed(KindCase.VOLUME, record.getName()).isEmpty())
                .map(record -> NamedObject.newBuilder().setMeta(record.getMeta()).setId(record.getId())
                        .setName(record.getName()).setVolume(VolumeData.getDefaultInstance()).build());
    }

    private static VolumeBackupsView view(ClusterState state, NamedObject record) {
        VolumeBackups backups = record.getVolumeBackups();
        VolumeBackupsView.Builder view = VolumeBackupsView.newBuilder()
                .setStack(BackupRecords.stack(record))
                .setNodeName(VolumeMoves.nodeName(state, backups.getNodeId()))
                .setStatus(backups.getStatus())
                .setMessage(backups.getRun().getMessage())
                .setPause(backups.getPause())
                .addAllWarnings(backups.getWarningsList());
        BackupRecords.policy(record).ifPresent(view::setPolicy);
        backups.getLocationsList().forEach(location -> view.addLocations(BackupRecords.withNodeName(state, location)));
        BackupRecords.newest(backups.getLocationsList()).ifPresent(newest -> view
                .setNewest(newest.getNewest().getTime()).setNewestRisk(risk(state, record.getName(), newest)));
        if (backups.hasProblem()) {
            view.setProblem(backups.getProblem());
        }
        return view.build();
    }

    private static String risk(ClusterState state, String volume, BackupLocation newest) {
        return BackupRecords.newestOutside(state, volume, BackupRecords.holderId(state, volume))
                .filter(other -> other.getRun() == newest.getRun())
                .map(other -> BackupRecords.findOutage(state, other).orElse(""))
                .orElse("on the volume's own node");
    }
}
