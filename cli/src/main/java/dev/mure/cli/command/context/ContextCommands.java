package dev.mure.cli.command.context;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.CommandGroup;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The {@code mure context} command group. */
public final class ContextCommands implements CommandGroup {
    @Override
    public String description() {
        return "Manage contexts: named connections to clusters.";
    }

    @Override
    public List<String> verbs() {
        return List.of("create", "export", "import", "inspect", "ls", "rm", "show", "use");
    }

    @Override
    public @Nullable Command verb(String name) {
        return switch (name) {
            case "create" -> new ContextCreate();
            case "export" -> new ContextExport();
            case "import" -> new ContextImport();
            case "inspect" -> new ContextInspect();
            case "ls", "list" -> new ContextList();
            case "rm", "remove" -> new ContextRemove();
            case "show" -> new ContextShow();
            case "use" -> new ContextUse();
            default -> null;
        };
    }
}
