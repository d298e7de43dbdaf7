package dev.mure.cli.command.context;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.connect.Endpoints;
import dev.mure.cli.context.ClientCredentials;
import dev.mure.cli.context.ClusterContext;
import dev.mure.cli.context.ContextStore;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure context update}. */
final class ContextUpdate implements Command {
    @Override
    public CommandSpec spec() {
        return ContextCreate.declareFlags(FlagSpecs.command("[OPTIONS] NAME", "Update a context.", "",
                "The given options replace their old values, and the others stay: --host replaces all addresses, and"
                        + " --cert the certificate with its key and CA."))
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        String name = flags.onlyArgument("NAME");
        if (name.equals(ContextStore.DEFAULT)) {
            throw new CommandException(ExitCode.FAILURE,
                    "context \"default\" can't be updated: set MURE_HOST, or create another context");
        }
        List<String> hosts = flags.values("--host");
        String description = flags.value("--description");
        ClientCredentials credentials = ContextCreate.credentials(flags);
        if (hosts.isEmpty() && description == null && credentials == null) {
            throw new CliUsageException("nothing to update: specify --host, --cert or --description");
        }
        ContextStore contexts = ContextStore.of(invocation.environment());
        ClusterContext old = contexts.get(name);
        ClusterContext context = new ClusterContext(name, description == null ? old.description() : description,
                hosts.isEmpty() ? old.hosts() : hosts, credentials == null ? old.credentials() : credentials);
        // Validate the addresses before storing anything.
        Endpoints.of(context);
        contexts.replace(context);
        invocation.out().append(name).append('\n');
        invocation.err().append("Successfully updated context \"").append(name).append("\"\n");
        return ExitCode.OK;
    }
}
