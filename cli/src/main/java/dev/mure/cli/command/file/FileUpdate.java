package dev.mure.cli.command.file;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.LabelEdits;
import dev.mure.cli.command.follow.ChangeFollower;
import dev.mure.cli.process.ExitCode;
import dev.mure.client.outcome.UpdateGoals;
import dev.mure.v1.UpdateFileRequest;
import dev.mure.v1.UpdateFileResponse;
import dev.mure.v1.UpdatedService;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure secret update} and {@code mure config update}, which Docker does not have. */
record FileUpdate(FileNoun noun) implements Command {
    @Override
    public CommandSpec spec() {
        return FlagSpecs.command("[OPTIONS] " + noun.argumentLabel() + " [FILE|-]",
                "Replace a " + noun.displayName() + "'s content, and update the services that use it.", "",
                "Each service gets a new revision, rolled out according to its update policy; 'service rollback'"
                        + " restores the old content. The jobs of stacks get the new content without running."
                        + " Exit codes are those of 'service update', such as 10 if an"
                        + " update is paused. Without a file, only the labels change and no service is affected.")
                .list("--label-add", "KEY=VALUE", "Add or change a label. May be repeated.")
                .list("--label-rm", "KEY", "Remove a label. May be repeated.")
                .flag("-d", "--detach", "Do not wait until the services are updated.")
                .flag("-q", "--quiet", "Print no progress.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        boolean changesLabels = flags.has("--label-add") || flags.has("--label-rm");
        boolean changesContent = !changesLabels || flags.arguments().size() != 1;
        String name = changesContent ? FileInput.of(flags.arguments()).name() : flags.onlyArgument("NAME");
        UpdateFileRequest.Builder request = UpdateFileRequest.newBuilder()
                .setKind(noun.kind())
                .setFile(name)
                .addAllAddLabels(LabelEdits.change(List.of(), List.of(), flags.values("--label-add"), "--label-add"))
                .addAllRemoveLabels(flags.values("--label-rm"));
        if (changesContent) {
            request.setData(FileInput.of(flags.arguments()).read(noun, invocation));
        }
        UpdateFileResponse response = invocation.client()
                .call(request.setRequest(invocation.newRequestId(0)).build(), UpdateFileResponse.getDefaultInstance());
        invocation.warn(response.getWarningsList());
        invocation.out().append(response.getId()).append('\n');
        if (response.getUnchanged() && response.getServicesCount() + response.getJobsCount() == 0) {
            invocation.err().append("mure: ").append(noun.displayName()).append(' ').append(name)
                    .append(changesLabels ? " is already up to date\n" : " already has this content\n");
        }
        for (UpdatedService job : response.getJobsList()) {
            invocation.err().append("mure: job " + job.getName() + " has the new content, and is not run again\n");
        }
        ExitCode exitCode = ExitCode.OK;
        for (UpdatedService service : response.getServicesList()) {
            invocation.out().append(service.getName()).append('\n');
            ExitCode result = ChangeFollower.follow(invocation, service.getName(), service.getId(), response.getIndex(),
                    UpdateGoals.update(service.getRevision()));
            exitCode = exitCode == ExitCode.OK ? result : exitCode;
        }
        return exitCode;
    }
}
