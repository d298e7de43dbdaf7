package dev.mure.cli.command.volume;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.ExitCode;
import dev.mure.v1.BackupPolicy;
import dev.mure.v1.SetBackupPolicyRequest;
import dev.mure.v1.SetBackupPolicyResponse;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure volume update}: changes the backup policy. */
final class VolumeUpdate implements Command {
    @Override
    public CommandSpec spec() {
        return BackupFlags.declare(FlagSpecs.command("[OPTIONS] VOLUME", "Change how a volume is backed up.", "",
                "Restarts nothing, and works before the volume exists. Settings that are not given stay as they are."))
                .flag("--no-backup", "Take no further backups. Existing ones stay.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        String volume = flags.onlyArgument("VOLUME");
        boolean hasSettings = BackupFlags.fields().keySet().stream().anyMatch(flags::has);
        if (hasSettings == flags.isSet("--no-backup")) {
            throw new CliUsageException("give either settings such as --backup-schedule @hourly, or --no-backup");
        }
        SetBackupPolicyRequest.Builder request = SetBackupPolicyRequest.newBuilder().setVolume(volume);
        if (hasSettings) {
            BackupFlags.check(flags);
            BackupPolicy.Builder policy =
                    BackupText.readVolume(invocation, volume).getBackups().getPolicy().toBuilder();
            BackupFlags.apply(flags, policy);
            request.setPolicy(policy);
        }
        invocation.warn(invocation.client().call(request.setRequest(invocation.newRequestId(0)).build(),
                SetBackupPolicyResponse.getDefaultInstance()).getWarningsList());
        invocation.out().append(volume).append('\n');
        return ExitCode.OK;
    }
}
