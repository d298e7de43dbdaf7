package dev.mure.cli.connect;

import dev.mure.cli.context.ClientCredentials;
import dev.mure.cli.context.ClusterContext;
import dev.mure.cli.context.ContextStore;
import dev.mure.cli.context.PrivateFile;
import dev.mure.cli.process.CliEnvironment;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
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
 * Which managers a command talks to, in Docker's order: {@code --host}, {@code --context}, {@code MURE_HOST}, {@code MURE_CONTEXT}, the
 * chosen context, the socket in the user's own data directory, that of the machine's service.
 */
public final class Endpoints {
    /** Where the installed service has its socket, for the members of a group. */
    private static final Path SERVICE = Path.of("/run/mure");

    private Endpoints() {}

    /**
     * The addresses in the order in which they are tried; at least one.
     *
     * @param hosts values of {@code --host}, each one address or several with commas between
     * @param context value of {@code --context}; null when it was not given
     */
    public static List<Endpoint> of(List<String> hosts, @Nullable String context, CliEnvironment environment) {
        return chosen(hosts, context, environment, () -> certificateFile(environment));
    }

    /** The same with those credentials in place of {@code MURE_CERT}. */
    public static List<Endpoint> showing(ClientCredentials credentials, String origin, List<String> hosts,
            @Nullable String context, CliEnvironment environment) {
        return chosen(hosts, context, environment, () -> new ClientTls(credentials, origin));
    }

    private static List<Endpoint> chosen(List<String> hosts, @Nullable String context, CliEnvironment environment,
            Supplier<ClientTls> fromFile) {
        if (!hosts.isEmpty() && context != null) {
            throw new CliUsageException("--host and --context both say which managers: give one of them");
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
            // Who names a directory means no other node than that.
            Path service = environment.variable("MURE_DATA_DIR") == null ? SERVICE : dataDirectory(environment);
            endpoints.add(new Endpoint.UnixSocket(localSocket(dataDirectory(environment), service)));
        }
        return endpoints;
    }

    /**
     * The manager's in the user's own data directory, else that of the machine's service; on a node that has only an agent that one's, which
     * says where to go.
     */
    static Path localSocket(Path dataDirectory, Path serviceDirectory) {
        Path manager = dataDirectory.resolve(ManagerSocket.NAME);
        return Stream.of(manager, serviceDirectory.resolve(ManagerSocket.NAME), dataDirectory.resolve("agent.sock"))
                .filter(Files::exists)
                .findFirst()
                .orElse(manager);
    }

    /**
     * Name of the context that a command uses.
     *
     * @param context value of {@code --context}; null when it was not given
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

    /** Those of a context. */
    public static List<Endpoint> of(ClusterContext context) {
        String origin = "context \"" + context.name() + "\"";
        List<Endpoint> endpoints = new ArrayList<>();
        for (String host : context.hosts()) {
            addAll(endpoints, host, origin, () -> {
                ClientCredentials credentials = context.credentials();
                if (credentials == null) {
                    throw new CommandException(ExitCode.FAILURE,
                            origin + " has no client certificate, which " + host + " needs: make it anew with --cert");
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
                    + " client-certificate' made on a manager, or make a context with it ('mure context create')");
        }
        try {
            return new ClientTls(ClientCredentials.read(Path.of(file)), file);
        } catch (IOException e) {
            throw new CliUsageException("can't read MURE_CERT " + file + ": " + PrivateFile.reason(e));
        } catch (IllegalArgumentException e) {
            throw new CliUsageException("MURE_CERT " + file + " can't be used: " + e.getMessage());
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
            String one = value.substring(from, to).trim();
            if (!one.isEmpty()) {
                endpoints.add(Endpoint.parse(one, source, tls));
            }
            from = to + 1;
        }
    }

    /** The data directory of a manager that the same user starts without saying where: the manager uses the same rule. */
    private static Path dataDirectory(CliEnvironment environment) {
        String chosen = environment.variable("MURE_DATA_DIR");
        if (chosen != null) {
            return Path.of(chosen);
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
