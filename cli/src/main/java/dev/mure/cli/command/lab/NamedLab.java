package dev.mure.cli.command.lab;

import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.lab.daemon.LabResponse;
import dev.mure.cli.command.lab.daemon.LabSocket;
import dev.mure.cli.process.CliEnvironment;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import java.util.List;
import java.util.Objects;

/** The lab that a command addresses, and the output format for its responses. */
record NamedLab(String name, boolean json, CliEnvironment environment) {
    private static final String DEFAULT_NAME = "default";

    /** Starts a command spec with the flags that all lab commands share. */
    static FlagSpecs command(String arguments, String... description) {
        return FlagSpecs.command(("[OPTIONS] " + arguments).strip(), description)
                .value("--name", "NAME", "Name of the lab. Default: $MURE_LAB, else '" + DEFAULT_NAME + "'.")
                .flag("--json", "Print the result as one line of JSON.");
    }

    static NamedLab of(Invocation invocation) {
        String flag = invocation.flags().value("--name");
        String name = flag != null
                ? flag
                : Objects.requireNonNullElse(invocation.environment().variable("MURE_LAB"), DEFAULT_NAME);
        if (!name.matches("\\w[\\w-]{0,39}")) {
            throw Flags.invalid(flag != null ? "--name" : "MURE_LAB", name, "up to 40 letters, digits, '_' and '-'");
        }
        return new NamedLab(name, invocation.flags().isSet("--json"), invocation.environment());
    }

    LabResponse send(List<String> request) {
        return LabSocket.find(name).stream().findFirst()
                .orElseThrow(() -> new CommandException(ExitCode.UNREACHABLE, name.equals(DEFAULT_NAME)
                        ? "you have no lab: start one with 'mure lab start'"
                        : "you have no lab '" + name + "': start it with 'mure lab start --name " + name + "'"))
                .send(request);
    }

    void print(LabResponse response) {
        environment.out().append(json ? response.json() : response.text()).flush();
    }
}
