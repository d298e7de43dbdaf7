package dev.mure.cli.command;

import dev.mure.cli.connect.ControlClient;
import dev.mure.cli.connect.Endpoint;
import dev.mure.cli.connect.Endpoints;
import dev.mure.cli.context.ClientCredentials;
import dev.mure.cli.context.ContextStore;
import dev.mure.cli.process.CliEnvironment;
import dev.mure.v1.RequestId;
import java.io.InputStream;
import java.io.PrintStream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One run of a command: its flags, its surroundings and the way to the managers. */
public final class Invocation {
    private final Flags flags;
    private final List<String> hosts;
    private final @Nullable String context;
    private final CliEnvironment environment;
    private @Nullable ControlClient client;

    /**
     * @param hosts values of {@code --host}
     * @param context value of {@code --context}; null when it was not given
     */
    public Invocation(Flags flags, List<String> hosts, @Nullable String context, CliEnvironment environment) {
        this.flags = flags;
        this.hosts = hosts;
        this.context = context;
        this.environment = environment;
    }

    public Flags flags() {
        return flags;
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

    /** Prints what managers want the user to know. */
    public void warn(List<String> lines) {
        for (String line : lines) {
            err().append("mure: ").append(line).append('\n');
        }
    }

    /** Name of the context that this run uses. */
    public String context() {
        return Endpoints.context(context, environment);
    }

    /** The flags with which another command would talk to the same managers. */
    public List<String> managerFlags() {
        if (context != null) {
            return List.of("--context", context);
        }
        return hosts.isEmpty() ? List.of() : List.of("--host", String.join(",", hosts));
    }

    /** The managers that this run talks to. */
    public ControlClient client() {
        if (client == null) {
            client = new ControlClient(Endpoints.of(hosts, context, environment), environment.time());
        }
        return client;
    }

    /** One that shows those credentials in place of {@code MURE_CERT}. */
    public ControlClient clientShowing(ClientCredentials credentials, String origin) {
        return new ControlClient(Endpoints.showing(credentials, origin, hosts, context, environment),
                environment.time());
    }

    /** Whether nobody named another manager than the one that runs here. */
    public boolean isAboutThisMachine() {
        return hosts.isEmpty() && environment.variable("MURE_HOST") == null && context().equals(ContextStore.DEFAULT);
    }

    /** Whether this run shows the managers a certificate of the cluster's root, as from another machine. */
    public boolean usesClientCertificate() {
        return Endpoints.of(hosts, context, environment).stream().anyMatch(Endpoint.Tls.class::isInstance);
    }

    /**
     * A new id for a write.
     *
     * @param knownIndex state index of an earlier read of this run; 0 if there was none
     */
    public RequestId newRequest(long knownIndex) {
        return RequestId.newBuilder().setId(environment.ids().next()).setFirstIndex(knownIndex).build();
    }
}
