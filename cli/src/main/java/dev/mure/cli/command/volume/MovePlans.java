package dev.mure.cli.command.volume;

import dev.mure.cli.command.Invocation;
import dev.mure.cli.format.HumanDuration;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.docker.text.ByteSize;
import dev.mure.features.ProtoTime;
import dev.mure.v1.MoveVolumeRequest;
import dev.mure.v1.PlanVolumeMoveRequest;
import dev.mure.v1.PlanVolumeMoveResponse;
import dev.mure.v1.VolumeCopy;
import dev.mure.v1.VolumeMeasured;
import dev.mure.v1.VolumeMoveView;
import java.time.Duration;
import java.time.Instant;

/** Requests, checks and formats the dry run of a move. */
final class MovePlans {

    /** The agent looks at every file. */
    private static final Duration MEASURING_TIME = Duration.ofMinutes(1);

    private MovePlans() {}

    static PlanVolumeMoveResponse request(Invocation invocation, MoveVolumeRequest.Builder move) {
        return invocation.client().call(PlanVolumeMoveRequest.newBuilder().setMove(move).build(),
                PlanVolumeMoveResponse.getDefaultInstance(), MEASURING_TIME);
    }

    static String describe(PlanVolumeMoveResponse plan) {
        VolumeMoveView view = plan.getMove();
        String volumes = MoveFollower.names(view.getMove());
        if (!view.getId().isEmpty()) {
            return volumes + ": being moved already: " + view.getActivity() + '\n';
        }
        if (view.getMove().getUseOutdated()) {
            return volumes + ": would return to the outdated copy on " + view.getTargetName() + '\n';
        }
        VolumeMeasured measured = plan.getMeasured();
        String downtime = plan.getUsersCount() == 0
                ? "none, because no task uses the data"
                : HumanDuration.about(ProtoTime.toDuration(plan.getDowntime())) + ", plus the restart of "
                        + String.join(", ", plan.getUsersList());
        return volumes + ": would move from " + view.getSourceName() + " to " + view.getTargetName() + '\n'
                + "  Size:      " + ByteSize.format(measured.getSizeBytes()) + " in " + measured.getFiles()
                + " files, of which "
                + ByteSize.format(measured.getChangingBytes()) + " changed in the last minute\n"
                + "  Free:      " + ByteSize.format(measured.getFreeBytes()) + " on " + view.getTargetName() + '\n'
                + "  Downtime:  " + downtime + '\n' + describeDisplaced(plan);
    }

    private static String describeDisplaced(PlanVolumeMoveResponse plan) {
        if (plan.getDisplacedCount() == 0) {
            return "";
        }
        StringBuilder text = new StringBuilder();
        for (VolumeCopy copy : plan.getDisplacedList()) {
            text.append(
                    "  Displaces: " + (copy.getOutdated() ? "the outdated copy of " : "") + copy.getVolume() + " on "
                            + plan.getMove().getTargetName() + " (" + sizeAndChange(copy.getMeasured())
                            + "), which is kept under another name\n");
        }
        return text + "  With:      the data from " + plan.getMove().getSourceName() + " ("
                + sizeAndChange(plan.getMeasured()) + ")\n";
    }

    private static String sizeAndChange(VolumeMeasured measured) {
        return ByteSize.format(measured.getSizeBytes()) + (measured.hasChangedAt()
                ? ", changed " + Instant.ofEpochSecond(measured.getChangedAt().getSeconds())
                : "");
    }

    static void requireSpace(PlanVolumeMoveResponse plan) {
        long bytes = plan.getMeasured().getSizeBytes();
        if (bytes > plan.getMeasured().getFreeBytes()) {
            throw new CommandException(ExitCode.FAILURE,
                    "cannot move " + MoveFollower.names(plan.getMove().getMove()) + ": "
                            + plan.getMove().getTargetName() + " needs " + ByteSize.format(bytes) + ", but has only "
                            + ByteSize.format(plan.getMeasured().getFreeBytes()) + " free");
        }
    }
}
