package dev.mure.cli.command.file;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.CommandGroup;
import dev.mure.cli.command.EachArgument;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.LabelEdits;
import dev.mure.cli.process.ExitCode;
import dev.mure.v1.CreateFileRequest;
import dev.mure.v1.CreateFileResponse;
import dev.mure.v1.RemoveFileRequest;
import dev.mure.v1.RemoveFileResponse;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;

/** The {@code secret} and {@code config} command groups. */
public record FileCommands(FileNoun noun) implements CommandGroup {
    @Override
    public String description() {
        return noun == FileNoun.SECRET
                ? "Manage secrets: passwords and keys for services."
                : "Manage configs: configuration files for services.";
    }

    @Override
    public List<String> verbs() {
        return List.of("create", "inspect", "ls", "rm", "update");
    }

    @Override
    public @Nullable Command verb(String name) {
        return switch (name) {
            case "create" -> new FileCreate(noun);
            case "inspect" -> new FileInspect(noun);
            case "ls", "list" -> new FileList(noun);
            case "rm", "remove" -> new FileRemove(noun);
            case "update" -> new FileUpdate(noun);
            default -> null;
        };
    }

    /** {@code mure secret create} and {@code mure config create}. */
    private record FileCreate(FileNoun noun) implements Command {
        @Override
        public CommandSpec spec() {
            return FlagSpecs.command("[OPTIONS] NAME FILE|-",
                    "Create a " + noun.displayName() + " from a file or standard input.")
                    .list("-l", "--label", "KEY=VALUE",
                            "Set a label on the " + noun.displayName() + ". May be repeated.")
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

    /** {@code mure secret rm} and {@code mure config rm}. */
    private record FileRemove(FileNoun noun) implements Command {
        @Override
        public CommandSpec spec() {
            return FlagSpecs.command(noun.argumentLabel() + " [" + noun.argumentLabel() + "...]",
                    "Remove one or more " + noun.displayName() + "s that no service uses.", "",
                    "Services can't be rolled back to revisions that used it.").aliases("remove").build();
        }

        @Override
        public ExitCode run(Invocation invocation) {
            return EachArgument.run(invocation, noun.argumentLabel(), file -> {
                invocation.client().call(RemoveFileRequest.newBuilder().setRequest(invocation.newRequestId(0))
                        .setKind(noun.kind()).setFile(file).build(), RemoveFileResponse.getDefaultInstance());
                invocation.out().append(file).append('\n');
            });
        }
    }
}
