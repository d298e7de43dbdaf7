package dev.mure.cli.command.file;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.CommandGroup;
import java.util.List;
import org.jspecify.annotations.Nullable;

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
}
