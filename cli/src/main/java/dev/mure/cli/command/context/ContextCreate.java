package dev.mure.cli.command.context;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.connect.Endpoints;
import dev.mure.cli.context.ClientCredentials;
import dev.mure.cli.context.ClusterContext;
import dev.mure.cli.context.ContextStore;
import dev.mure.cli.context.PrivateFile;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.ExitCode;
import dev.mure.node.TextFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure context create}. */
final class ContextCreate implements Command {
    @Override
    public CommandSpec spec() {
        return declareFlags(FlagSpecs.command("[OPTIONS] NAME", "Create a context.", "",
                "The files are copied, so you can delete them afterwards. A file written by 'mure swarm"
                        + " client-certificate' contains certificate, key and CA, so --cert is enough."))
                .build();
    }

    /** Declares the settings of a context, which {@code update} has too. */
    static FlagSpecs declareFlags(FlagSpecs specs) {
        return specs
                .list("--host", "ADDRESS",
                        "Manager: ssh://USER@HOST, tcp://HOST:PORT (its --http-port, with --cert) or unix://PATH."
                                + " May be repeated.")
                .value("--cert", "FILE", "Client certificate (PEM).")
                .value("--key", "FILE", "Client private key (default: in the --cert file).")
                .value("--ca", "FILE", "The cluster's CA (default: in the --cert file, after the certificate).")
                .value("--description", "TEXT", "Description of the context.");
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        String name = flags.onlyArgument("NAME");
        List<String> hosts = flags.values("--host");
        if (hosts.isEmpty()) {
            throw new CliUsageException("missing --host: specify the address of a manager");
        }
        String description = flags.value("--description");
        ClusterContext context =
                new ClusterContext(name, description == null ? "" : description, hosts, credentials(flags));
        // Validate the addresses before storing anything.
        Endpoints.of(context);
        ContextStore.of(invocation.environment()).create(context);
        invocation.out().append(name).append('\n');
        invocation.err().append("Successfully created context \"").append(name).append("\"\n");
        return ExitCode.OK;
    }

    /** Returns null without {@code --cert}. */
    static @Nullable ClientCredentials credentials(Flags flags) {
        String certificate = flags.value("--cert");
        if (certificate == null) {
            if (flags.has("--key") || flags.has("--ca")) {
                throw new CliUsageException("--key and --ca require --cert: specify the client certificate file");
            }
            return null;
        }
        String text = read("--cert", certificate);
        String key = flags.value("--key");
        String caFile = flags.value("--ca");
        try {
            return ClientCredentials.of(caFile == null ? text : read("--ca", caFile), text,
                    key == null ? text : read("--key", key));
        } catch (IllegalArgumentException e) {
            throw new CliUsageException("--cert " + certificate + (caFile == null ? "" : ", --ca " + caFile)
                    + (key == null ? "" : ", --key " + key) + " can't be used: " + e.getMessage());
        }
    }

    private static String read(String flag, String file) {
        try {
            return TextFile.read(Path.of(file));
        } catch (IOException e) {
            throw new CliUsageException("can't read " + flag + " " + file + ": " + PrivateFile.reason(e));
        }
    }
}
