package dev.mure.cli.command.image;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.CommandGroup;
import dev.mure.cli.command.EachArgument;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.process.ExitCode;
import dev.mure.v1.RemoveImageRequest;
import dev.mure.v1.RemoveImageResponse;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;

/** The {@code image} command group. */
public final class ImageCommands implements CommandGroup {
    @Override
    public String description() {
        return "Manage the images that the cluster stores itself, without a registry.";
    }

    @Override
    public List<String> verbs() {
        return List.of("ls", "prune", "push", "rm");
    }

    @Override
    public @Nullable Command verb(String name) {
        return switch (name) {
            case "ls", "list" -> new ImageList();
            case "prune" -> new ImagePrune();
            case "push" -> new ImagePush();
            case "rm", "remove" -> new ImageRemove();
            default -> null;
        };
    }

    /** {@code mure image rm}. Continues with the remaining images if one cannot be removed. */
    private static final class ImageRemove implements Command {
        @Override
        public CommandSpec spec() {
            return FlagSpecs
                    .command("NAME[:TAG] [NAME[:TAG]...]", "Remove one or more pushed images from the cluster.", "",
                            "An image cannot be removed while a service runs it or can be rolled back to it.")
                    .aliases("remove").build();
        }

        @Override
        public ExitCode run(Invocation invocation) {
            return EachArgument.run(invocation, "NAME", name -> {
                RemoveImageResponse response = invocation.client().call(
                        RemoveImageRequest.newBuilder().setRequest(invocation.newRequestId(0)).setName(name)
                                .build(),
                        RemoveImageResponse.getDefaultInstance());
                invocation.out().append(response.getName()).append('\n');
            });
        }
    }
}
