package dev.mure.cli.command.lab;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.CommandDispatcher;
import dev.mure.cli.command.CommandGroup;
import dev.mure.cli.command.lab.fault.FaultAction;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The {@code lab} command group. */
public final class LabCommands implements CommandGroup {
    private final CommandDispatcher dispatcher;

    /**
     * Creates the group.
     *
     * @param dispatcher runs the commands of scripts
     */
    public LabCommands(CommandDispatcher dispatcher) {
        this.dispatcher = dispatcher;
    }

    @Override
    public String description() {
        return "Run a local test cluster and inject faults: kill, pause, cut, heal.";
    }

    @Override
    public List<String> verbs() {
        List<String> verbs = new ArrayList<>(List.of("start"));
        Stream.of(FaultAction.Kind.values()).map(FaultAction.Kind::verb).forEach(verbs::add);
        verbs.addAll(List.of("status", "run", "stop"));
        return verbs;
    }

    @Override
    public @Nullable Command verb(String name) {
        return switch (name) {
            case "start" -> new LabStart();
            case "status" -> new LabStatus();
            case "run" -> new LabRun(dispatcher);
            case "stop" -> new LabStop();
            default -> FaultAction.Kind.fromVerb(name).map(LabFault::new).orElse(null);
        };
    }
}
