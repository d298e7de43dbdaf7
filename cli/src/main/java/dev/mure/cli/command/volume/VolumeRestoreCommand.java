package dev.mure.cli.command.volume;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.process.ExitCode;
import dev.mure.spec.BackupPolicies;
import dev.mure.v1.RestoreVolumeRequest;
import dev.mure.v1.RestoreVolumeResponse;
import dev.mure.v1.StartedRestore;
import dev.mure.v1.VolumeSnapshot;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure volume restore}. */
final class VolumeRestoreCommand implements Command {
    @Override
    public CommandSpec spec() {
        return SnapshotList.declareFrom(FlagSpecs.command("[OPTIONS] VOLUME [VOLUME...]",
                "Restore volumes from their backups.", "",
                "Their tasks stop once the snapshots are extracted, and start again on them. Replaced data is kept."
                        + " Ctrl-C ends only the command; 'mure volume cancel' cancels the restore.")
                .list("--snapshot", "ID",
                        "The snapshot, as 'mure volume backups' lists it (default: the newest). A task's other volumes"
                                + " return to its moment, unless each is given one.")
                .value("--node", "NODE", "The node to restore on (default: the volume's, or another if that is lost).")
                .value("--as", "NAME", "Restore into a new volume, for example to test the backup."))
                .flag("--force", "Restore although the volume's node is down; its task there stops when it returns.")
                .flag("--alone", "Restore the volumes without the others that are backed up together with them.")
                .flag("-d", "--detach", "Do not wait for the restore.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        List<String> volumes = flags.requireArguments("VOLUME");
        List<String> snapshots = flags.values("--snapshot");
        RestoreVolumeRequest.Builder request = RestoreVolumeRequest.newBuilder()
                .setVolume(volumes.getFirst())
                .addAllFurtherVolumes(volumes.subList(1, volumes.size()))
                .setNode(requireText("--node", flags.value("--node")))
                .setNewVolume(requireText("--as", flags.value("--as")))
                .setForce(flags.isSet("--force"))
                .setAlone(flags.isSet("--alone"));
        for (String snapshot : snapshots) {
            if (request.getSnapshot().isEmpty() || volumes.size() == 1) {
                request.setSnapshot(requireText("--snapshot", snapshot));
            } else {
                request.addFurtherSnapshots(requireText("--snapshot", snapshot));
            }
        }
        SnapshotList.from(flags).ifPresent(request::setFrom);
        RestoreVolumeResponse response =
                invocation.client().call(request.setRequest(invocation.newRequestId(0)).build(),
                        RestoreVolumeResponse.getDefaultInstance(), SnapshotList.LISTING_TIME);
        invocation.warn(response.getWarningsList());
        List<StartedRestore> restores = new ArrayList<>(response.getFurtherList());
        restores.addFirst(StartedRestore.newBuilder().setMoveId(response.getMoveId())
                .setSnapshot(response.getSnapshot()).setLocation(response.getLocation()).build());
        Map<String, String> volumesByMove = new LinkedHashMap<>();
        for (int i = 0; i < volumes.size(); i++) {
            StartedRestore restore = restores.get(i);
            VolumeSnapshot snapshot = restore.getSnapshot();
            invocation.out().append("restoring snapshot " + BackupPolicies.shortId(snapshot.getId()) + " of "
                    + volumes.get(i)
                    + (snapshot.hasTime() ? ", taken " + BackupText.age(snapshot.getTime(), response.getNow()) : "")
                    + ", from " + BackupPolicies.describe(restore.getLocation()) + "\n");
            volumesByMove.putIfAbsent(restore.getMoveId(),
                    request.getNewVolume().isEmpty() ? volumes.get(i) : request.getNewVolume());
        }
        if (!flags.isSet("--detach")) {
            volumesByMove.forEach((moveId, volume) -> new MoveFollower(invocation).follow(volume, moveId));
        }
        return ExitCode.OK;
    }

    /** An empty value, such as that of an unset variable, must not turn a test into a restore of the live volume. */
    private static String requireText(String name, @Nullable String value) {
        if (value != null && value.isEmpty()) {
            throw Flags.invalid(name, value, "a name or id");
        }
        return value == null ? "" : value;
    }
}
