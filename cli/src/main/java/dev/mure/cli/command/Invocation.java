package dev.mure.cli.command;

import dev.mure.cli.connect.ControlClient;
import dev.mure.cli.connect.Endpoint;
import dev.mure.cli.connect.Endpoints;
import dev.mure.cli.context.ClientCredentials;
import dev.mure.cli.context.ContextStore;
import dev.mure.cli.process.CliEnvironment;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.v1.RequestId;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Scanner;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ParseResult;

/** One run of a command: its flags, its environment and its client for the managers. */
public final class Invocation {
    private final Flags flags;
    private final List<String> hosts;
    private final @Nullable String context;
    private final CliEnvironment environment;
    private @Nullable ControlClient client;

    /**
     * @param hosts the values of {@code --host}
     * @param context the value of {@code --context}; null if the flag is absent
     */
    public Invocation(Flags flags, List<String> hosts, @Nullable String context, CliEnvironment environment) {
        this.flags = flags;
        this.hosts = hosts;
        this.context = context;
        this.environment = environment;
    }

    /** @param leaf the result for the last command name in the arguments */
    public static Invocation of(ParseResult root, ParseResult leaf, CliEnvironment environment) {
        List<String> hosts = root.matchedOptionValue("--host", List.of());
        return new Invocation(new Flags(leaf), hosts == null ? List.of() : hosts,
                root.matchedOptionValue("--context", null), environment);
    }

    public Flags flags() {
        return flags;
    }

    /** Returns the invocation with one more boolean flag, for a command that is short for another. */
    public Invocation withFlag(String name) {
        return new Invocation(flags.with(name), hosts, context, environment);
    }

    public CliEnvironment environment() {
        return environment;
    }

    public InputStream in() {
        return environment.in();
    }

    public PrintStream out() {
        return environment.out();
    }

    public PrintStream err() {
        return environment.err();
    }

    /** Prints warnings to stderr. */
    public void warn(List<String> lines) {
        for (String line : lines) {
            err().append("mure: ").append(line).append('\n');
        }
        // A command that follows a stream may run until it is interrupted.
        err().flush();
    }

    /**
     * Asks the user whether to continue. Does nothing without a terminal, so that scripts never wait.
     *
     * @throws CommandException unless the answer is yes
     */
    public void confirm(String question) {
        if (!environment.screen().isInteractive()) {
            return;
        }
        out().flush();
        err().append(question).append(" [y/N] ").flush();
        Scanner input = new Scanner(in(), StandardCharsets.UTF_8);
        if (!input.hasNextLine() || !input.nextLine().strip().matches("(?i)y|yes")) {
            throw new CommandException(ExitCode.FAILURE, "not confirmed: nothing was changed");
        }
    }

    /** Returns the name of the context that this invocation uses. */
    public String context() {
        return Endpoints.context(context, environment);
    }

    /** Returns the flags that make another command connect to the same managers. */
    public List<String> managerFlags() {
        if (context != null) {
            return List.of("--context", context);
        }
        return hosts.isEmpty() ? List.of() : List.of("--host", String.join(",", hosts));
    }

    /** Returns the client for this invocation's managers, created on first use. */
    public ControlClient client() {
        if (client == null) {
            client = new ControlClient(Endpoints.of(hosts, context, environment), environment.time());
        }
        return client;
    }

    /** Returns a client that presents the given credentials instead of {@code MURE_CERT}. */
    public ControlClient clientWithCredentials(ClientCredentials credentials, String origin) {
        return new ControlClient(Endpoints.withCredentials(credentials, origin, hosts, context, environment),
                environment.time());
    }

    /** Returns true if no flag, variable or context selects a manager other than the local one. */
    public boolean targetsLocalManager() {
        return hosts.isEmpty() && environment.variable("MURE_HOST") == null && context().equals(ContextStore.DEFAULT);
    }

    /**
     * Returns true if this invocation authenticates with a client certificate from the cluster's CA, as a remote client
     * does.
     */
    public boolean usesClientCertificate() {
        return Endpoints.of(hosts, context, environment).stream().anyMatch(Endpoint.Tls.class::isInstance);
    }

    /** True if this invocation authenticates with a deploy certificate. Needs no manager. */
    public boolean usesDeployCertificate() {
        return Endpoints.of(hosts, context, environment).stream()
                .anyMatch(endpoint -> endpoint instanceof Endpoint.Tls remote && remote.tls().isDeployCertificate());
    }

    /**
     * Creates the request id for a write.
     *
     * @param knownIndex the state index of an earlier read in this invocation; 0 if there was none
     */
    public RequestId newRequestId(long knownIndex) {
        return RequestId.newBuilder().setId(environment.ids().next()).setFirstIndex(knownIndex).build();
    }
}
