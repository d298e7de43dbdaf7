package dev.mure.cli.command.volume;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.InspectFlags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.StaleReads;
import dev.mure.cli.process.ExitCode;
import dev.mure.v1.ListVolumesRequest;
import dev.mure.v1.ListVolumesResponse;
import dev.mure.v1.VolumeView;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure volume inspect}. Prints the volumes that exist, even if others are not found. */
final class VolumeInspect implements Command {
    @Override
    public CommandSpec spec() {
        return StaleReads
                .declare(FlagSpecs.command("[OPTIONS] VOLUME [VOLUME...]", "Show details of one or more volumes.")
                        .value("-f", "--format", "FORMAT", "'json' or a template such as '{{.Name}}'."))
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        List<String> names = invocation.flags().requireArguments("VOLUME");
        ListVolumesResponse response =
                VolumeList.read(invocation,
                        ListVolumesRequest.newBuilder().addAllNames(names).setWithBackupsOnly(true));
        List<Object> documents = new ArrayList<>();
        List<String> missing = new ArrayList<>();
        for (String name : names) {
            int before = documents.size();
            for (VolumeView volume : response.getVolumesList()) {
                if (volume.getVolume().getName().equals(name)) {
                    documents.add(VolumeDocument.of(volume));
                }
            }
            if (documents.size() == before) {
                missing.add(name);
            }
        }
        InspectFlags.print(invocation, documents);
        for (String name : missing) {
            invocation.err().append("mure: no such volume: ").append(name).append('\n');
        }
        return missing.isEmpty() ? ExitCode.OK : ExitCode.FAILURE;
    }
}
