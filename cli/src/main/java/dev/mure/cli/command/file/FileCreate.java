package dev.mure.cli.command.file;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.LabelEdits;
import dev.mure.cli.process.ExitCode;
import dev.mure.v1.CreateFileRequest;
import dev.mure.v1.CreateFileResponse;
import java.util.List;
import java.util.Objects;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure secret create} and {@code mure config create}. */
record FileCreate(FileNoun noun) implements Command {
    @Override
    public CommandSpec spec() {
        return FlagSpecs.command("[OPTIONS] NAME FILE|-",
                "Create a " + noun.displayName() + " from a file or standard input.")
                .list("-l", "--label", "KEY=VALUE", "Set a label on the " + noun.displayName() + ". May be repeated.")
                .value("--template-driver", "DRIVER",
                        "Render the content as a template for each task: golang.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        FileInput input = FileInput.of(flags.arguments());
        CreateFileRequest request = CreateFileRequest.newBuilder()
                .setRequest(invocation.newRequestId(0))
                .setKind(noun.kind())
                .setName(input.name())
                .addAllLabels(LabelEdits.change(List.of(), List.of(), flags.values("--label"), "--label"))
                .setData(input.read(noun, invocation))
                .setTemplateDriver(Objects.requireNonNullElse(flags.value("--template-driver"), ""))
                .build();
        invocation.out().append(invocation.client().call(request, CreateFileResponse.getDefaultInstance()).getId())
                .append('\n');
        return ExitCode.OK;
    }
}
