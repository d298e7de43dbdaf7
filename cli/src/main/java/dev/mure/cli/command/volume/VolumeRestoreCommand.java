package dev.mure.cli.command.volume;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.process.ExitCode;
import dev.mure.spec.BackupPolicies;
import dev.mure.v1.RestoreVolumeRequest;
import dev.mure.v1.RestoreVolumeResponse;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure volume restore}. */
final class VolumeRestoreCommand implements Command {
    @Override
    public CommandSpec spec() {
        return SnapshotList.declareFrom(FlagSpecs.command("[OPTIONS] VOLUME", "Restore a volume from a backup.", "",
                "Its tasks stop once the snapshot is extracted, and start again on it. Data that it replaces is kept."
                        + " Ctrl-C ends only the command; 'mure volume cancel' cancels the restore.")
                .value("--snapshot", "ID", "The snapshot, as 'mure volume backups' lists it (default: the newest).")
                .value("--node", "NODE", "The node to restore on (default: the volume's, or another if that is lost).")
                .value("--as", "NAME", "Restore into a new volume, for example to test the backup."))
                .flag("--force", "Restore although the volume's node is down; its task there stops when it returns.")
                .flag("-d", "--detach", "Do not wait for the restore.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        RestoreVolumeRequest.Builder request = RestoreVolumeRequest.newBuilder()
                .setVolume(flags.onlyArgument("VOLUME"))
                .setSnapshot(value(flags, "--snapshot"))
                .setNode(value(flags, "--node"))
                .setNewVolume(value(flags, "--as"))
                .setForce(flags.isSet("--force"));
        SnapshotList.from(flags).ifPresent(request::setFrom);
        RestoreVolumeResponse response =
                invocation.client().call(request.setRequest(invocation.newRequestId(0)).build(),
                        RestoreVolumeResponse.getDefaultInstance(), SnapshotList.LISTING_TIME);
        invocation.warn(response.getWarningsList());
        invocation.out().append("restoring snapshot " + BackupPolicies.shortId(response.getSnapshot().getId()) + " of "
                + request.getVolume() + ", taken " + BackupText.age(response.getSnapshot().getTime(), response.getNow())
                + ", from " + BackupPolicies.describe(response.getLocation()) + "\n");
        if (!flags.isSet("--detach")) {
            new MoveFollower(invocation).follow(
                    request.getNewVolume().isEmpty() ? request.getVolume() : request.getNewVolume(),
                    response.getMoveId());
        }
        return ExitCode.OK;
    }

    /** An empty value, such as that of an unset variable, must not turn a test into a restore of the live volume. */
    private static String value(Flags flags, String name) {
        String value = flags.value(name);
        if (value != null && value.isEmpty()) {
            throw Flags.invalid(name, value, "a name or id");
        }
        return value == null ? "" : value;
    }
}
