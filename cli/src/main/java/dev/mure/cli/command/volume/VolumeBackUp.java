package dev.mure.cli.command.volume;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.docker.text.ByteSize;
import dev.mure.features.ProtoTime;
import dev.mure.node.template.GoDuration;
import dev.mure.spec.BackupPolicies;
import dev.mure.v1.BackUpVolumeRequest;
import dev.mure.v1.BackUpVolumeResponse;
import dev.mure.v1.BackupDestination;
import dev.mure.v1.BackupLocation;
import dev.mure.v1.ScheduledRun;
import dev.mure.v1.VolumeBackupsView;
import dev.mure.v1.VolumeNode;
import dev.mure.v1.VolumeView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure volume backup}: starts a backup, and waits for its result. */
final class VolumeBackUp implements Command {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

    @Override
    public CommandSpec spec() {
        return FlagSpecs.command("[OPTIONS] VOLUME", "Back up a volume now.", "",
                "Uses the settings of 'mure volume update', or else their defaults. The other backed-up volumes of its"
                        + " tasks are copied in the same pause. Ctrl-C ends only the waiting; 'mure volume cancel' ends the backup.")
                .flag("-d", "--detach", "Do not wait for the result.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        String volume = invocation.flags().onlyArgument("VOLUME");
        BackUpVolumeResponse response = invocation.client().call(
                BackUpVolumeRequest.newBuilder().setRequest(invocation.newRequestId(0)).setVolume(volume).build(),
                BackUpVolumeResponse.getDefaultInstance());
        invocation.warn(response.getWarningsList());
        long number = response.getRun();
        if (invocation.flags().isSet("--detach")) {
            invocation.out().append(volume).append('\n');
            return ExitCode.OK;
        }
        Optional<Outcome> first = await(invocation, volume, number);
        if (first.isEmpty()) {
            return ExitCode.INTERRUPTED;
        }
        List<Outcome> outcomes = new ArrayList<>(List.of(first.get()));
        for (String other : first.get().restOfGroup()) {
            // The planner has started its run together with this one.
            List<ScheduledRun> runs = BackupText.readVolume(invocation, other).getBackups().getStatus().getRunsList();
            Optional<Outcome> outcome = await(invocation, other, runs.isEmpty() ? 0 : runs.getLast().getNumber());
            if (outcome.isEmpty()) {
                return ExitCode.INTERRUPTED;
            }
            outcomes.add(outcome.get());
        }
        return report(invocation, outcomes);
    }

    /** A run that has ended. */
    private record Outcome(String volume, VolumeBackupsView backups, ScheduledRun run) {

        List<BackupLocation> saved() {
            return backups.getLocationsList().stream()
                    .filter(location -> location.hasNewest() && location.getRun() == run.getNumber()).toList();
        }

        List<String> restOfGroup() {
            return saved().stream().flatMap(location -> location.getNewest().getGroupVolumesList().stream())
                    .filter(other -> !other.equals(volume)).distinct().toList();
        }
    }

    /** Returns empty if the command is interrupted. */
    private static Optional<Outcome> await(Invocation invocation, String volume, long number) {
        String shown = "";
        while (!Thread.currentThread().isInterrupted()) {
            VolumeView view = BackupText.readVolume(invocation, volume);
            VolumeBackupsView backups = view.getBackups();
            ScheduledRun run = backups.getStatus().getRunsList().stream().filter(other -> other.getNumber() == number)
                    .findFirst().orElseThrow(() -> new CommandException(ExitCode.FAILURE,
                            "the backups of volume " + volume + " were turned off"));
            if (run.getState() != ScheduledRun.State.RUNNING) {
                return Optional.of(new Outcome(volume, backups, run));
            }
            String status = backups.getMessage().isEmpty()
                    ? "backing up " + volume + describeRoute(view)
                    : "waiting: " + backups.getMessage();
            if (!status.equals(shown)) {
                invocation.err().append(status).append('\n').flush();
                shown = status;
            }
            invocation.environment().time().sleep(POLL_INTERVAL);
        }
        return Optional.empty();
    }

    /** Returns, for example, {@code " from node n2 to node n3"}, without the parts that are not known yet. */
    static String describeRoute(VolumeView view) {
        List<String> sources = view.getNodesList().stream()
                .filter(node -> !node.getOutdated() && !node.getRemoved() && !node.getDeleting())
                .map(VolumeNode::getName).toList();
        VolumeBackupsView backups = view.getBackups();
        List<String> targets = new ArrayList<>();
        for (BackupDestination destination : backups.getPolicy().getDestinationsList()) {
            if (!destination.getS3().isEmpty()) {
                targets.add(destination.getS3());
            } else if (!backups.getNodeName().isEmpty()) {
                targets.add("node " + backups.getNodeName());
            }
        }
        return (sources.size() == 1 ? " from node " + sources.getFirst() : "")
                + (targets.isEmpty() ? "" : " to " + String.join(" and ", targets));
    }

    private static ExitCode report(Invocation invocation, List<Outcome> outcomes) {
        for (Outcome outcome : outcomes) {
            for (BackupLocation location : outcome.saved()) {
                invocation.out().append("saved snapshot " + BackupPolicies.shortId(location.getNewest().getId())
                        + " of " + outcome.volume + " (" + ByteSize.format(location.getNewest().getSizeBytes())
                        + ") to " + BackupPolicies.describe(location) + "\n");
            }
        }
        long pause = ProtoTime.toDuration(outcomes.getFirst().backups.getPause()).toMillis();
        if (!outcomes.getFirst().saved().isEmpty() && pause > 0) {
            invocation.out().append("its tasks were paused for " + GoDuration.formatMillis(pause) + "\n");
        }
        outcomes.forEach(outcome -> invocation.warn(outcome.backups.getWarningsList()));
        for (Outcome outcome : outcomes) {
            if (outcome.run.getState() != ScheduledRun.State.SUCCEEDED) {
                boolean damaged = outcome.backups.getProblem().getDamaged();
                throw new CommandException(ExitCode.FAILURE, "the backup of volume " + outcome.volume + " failed: "
                        + outcome.run.getError() + (damaged ? "; the next backup starts a new repository" : ""));
            }
        }
        return ExitCode.OK;
    }
}
