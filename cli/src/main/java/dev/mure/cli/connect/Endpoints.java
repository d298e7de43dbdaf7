package dev.mure.cli.connect;

import dev.mure.cli.context.ClientCredentials;
import dev.mure.cli.context.ClusterContext;
import dev.mure.cli.context.ContextStore;
import dev.mure.cli.context.PrivateFile;
import dev.mure.cli.process.CliEnvironment;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.node.DataDirectory;
import dev.mure.node.ManagerSocket;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Selects the managers of a command, in Docker's order of precedence: {@code --host}, {@code --context}, {@code
 * MURE_HOST}, {@code MURE_CONTEXT}, the current context, the socket in the user's data directory, the socket of the
 * system service.
 */
public final class Endpoints {
    /** The socket directory of the system service, accessible to the members of a group. */
    static final Path SERVICE_DIRECTORY = Path.of("/run/mure");

    private Endpoints() {}

    /**
     * Returns at least one address, in the order in which to try them.
     *
     * @param hosts values of {@code --host}, each a comma-separated list of addresses
     * @param context value of {@code --context}; null if absent
     */
    public static List<Endpoint> of(List<String> hosts, @Nullable String context, CliEnvironment environment) {
        return select(hosts, context, environment, () -> certificateFile(environment));
    }

    /** Like {@link #of(List, String, CliEnvironment)}, with the given credentials in place of {@code MURE_CERT}. */
    public static List<Endpoint> withCredentials(ClientCredentials credentials, String origin, List<String> hosts,
            @Nullable String context, CliEnvironment environment) {
        return select(hosts, context, environment, () -> new ClientTls(credentials, origin));
    }

    private static List<Endpoint> select(List<String> hosts, @Nullable String context, CliEnvironment environment,
            Supplier<ClientTls> fromFile) {
        if (!hosts.isEmpty() && context != null) {
            throw new CliUsageException("--host and --context are mutually exclusive");
        }
        List<Endpoint> endpoints = new ArrayList<>();
        for (String value : hosts) {
            addAll(endpoints, value, "--host", fromFile);
        }
        if (endpoints.isEmpty()) {
            String name = context(context, environment);
            if (!name.equals(ContextStore.DEFAULT)) {
                return of(ContextStore.of(environment).get(name));
            }
            addAll(endpoints, environment.variable("MURE_HOST"), "MURE_HOST", fromFile);
        }
        if (endpoints.isEmpty()) {
            // An explicit data directory selects that node only, with no fallback to the system service.
            Path service =
                    environment.variable("MURE_DATA_DIR") == null ? SERVICE_DIRECTORY : dataDirectory(environment);
            endpoints.add(new Endpoint.UnixSocket(localSocket(dataDirectory(environment), service)));
        }
        return endpoints;
    }

    /**
     * Returns the manager socket in the user's data directory, or else that of the system service. On a node without a
     * manager, returns the agent's socket, whose error response names the managers.
     */
    static Path localSocket(Path dataDirectory, Path serviceDirectory) {
        Path manager = dataDirectory.resolve(ManagerSocket.NAME);
        return Stream.of(manager, serviceDirectory.resolve(ManagerSocket.NAME), agentSocket(dataDirectory))
                .filter(Files::exists)
                .findFirst()
                .orElse(manager);
    }

    /** Returns the path of the socket at which the agent of a data directory serves operators. */
    public static Path agentSocket(Path dataDirectory) {
        return dataDirectory.resolve(DataDirectory.AGENT_SOCKET);
    }

    /**
     * Returns the name of the context that a command uses.
     *
     * @param context value of {@code --context}; null if absent
     */
    public static String context(@Nullable String context, CliEnvironment environment) {
        if (context != null) {
            return context;
        }
        if (environment.variable("MURE_HOST") != null) {
            return ContextStore.DEFAULT;
        }
        String variable = environment.variable("MURE_CONTEXT");
        return variable != null ? variable : ContextStore.of(environment).current();
    }

    /** Returns the addresses of a context. */
    public static List<Endpoint> of(ClusterContext context) {
        String origin = "context \"" + context.name() + "\"";
        List<Endpoint> endpoints = new ArrayList<>();
        for (String host : context.hosts()) {
            addAll(endpoints, host, origin, () -> {
                ClientCredentials credentials = context.credentials();
                if (credentials == null) {
                    throw new CommandException(ExitCode.FAILURE,
                            origin + " has no client certificate, which " + host + " needs: recreate it with --cert");
                }
                return new ClientTls(credentials, origin);
            });
        }
        return endpoints;
    }

    private static ClientTls certificateFile(CliEnvironment environment) {
        String file = environment.variable("MURE_CERT");
        if (file == null) {
            throw new CliUsageException("tcp:// needs a client certificate: set MURE_CERT to the file that 'mure swarm"
                    + " client-certificate' wrote on a manager, or create a context with it ('mure context create')");
        }
        try {
            return new ClientTls(ClientCredentials.read(Path.of(file)), file);
        } catch (IOException e) {
            throw new CliUsageException("cannot read MURE_CERT " + file + ": " + PrivateFile.reason(e));
        } catch (IllegalArgumentException e) {
            throw new CliUsageException("MURE_CERT " + file + " cannot be used: " + e.getMessage());
        }
    }

    private static void addAll(List<Endpoint> endpoints, @Nullable String value, String source,
            Supplier<ClientTls> tls) {
        if (value == null) {
            return;
        }
        int from = 0;
        while (from <= value.length()) {
            int comma = value.indexOf(',', from);
            int to = comma < 0 ? value.length() : comma;
            String address = value.substring(from, to).trim();
            if (!address.isEmpty()) {
                endpoints.add(Endpoint.parse(address, source, tls));
            }
            from = to + 1;
        }
    }

    /** Returns the default data directory of the current user. The manager applies the same rule. */
    public static Path dataDirectory(CliEnvironment environment) {
        String configured = environment.variable("MURE_DATA_DIR");
        if (configured != null) {
            return Path.of(configured);
        }
        if ("root".equals(System.getProperty("user.name"))) {
            return Path.of("/var/lib/mure");
        }
        String dataHome = environment.variable("XDG_DATA_HOME");
        if (dataHome != null) {
            return Path.of(dataHome, "mure");
        }
        String home = environment.variable("HOME");
        return Path.of(home != null ? home : System.getProperty("user.home"), ".local", "share", "mure");
    }
}
