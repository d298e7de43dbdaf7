package dev.mure.cli.command.lab.daemon;

import dev.mure.cli.command.lab.fault.FaultAction;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.process.InterruptHooks;
import dev.mure.lab.ClusterDirectory;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.Distribution;
import dev.mure.lab.FreePorts;
import dev.mure.lab.Lab;
import dev.mure.lab.LabFailure;
import dev.mure.lab.PortLock;
import dev.mure.lab.internal.ClusterHttpPorts;
import dev.mure.node.template.TemplateObject;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;

/** Owns a lab from start to stop, and serves the requests of the lab commands. */
public final class LabDaemon {
    /** Request for the details needed to connect to the cluster. Any request other than these constants is a fault. */
    public static final String WELCOME = "welcome";
    /** Request for the value of {@code MURE_HOST} only. */
    public static final String HOSTS = "hosts";
    /** Request for the port at which the agents serve domains over HTTP. */
    public static final String HTTP_PORT = "http-port";
    public static final String STATUS = "status";
    /** Prefix for a fault: only checks that this lab supports it. */
    public static final String CHECK = "check";
    public static final String STOP = "stop";

    private final ClusterHarness cluster;
    private final FaultInjector injector;
    private final LabResponse welcome;
    private final CountDownLatch stopped = new CountDownLatch(1);

    private LabDaemon(ClusterHarness cluster) {
        this.cluster = cluster;
        this.injector = new FaultInjector(cluster);
        this.welcome = LabReport.welcome(cluster);
    }

    /** The name, size and distribution of the lab to start. */
    public record Setup(String name, int managers, int agents, Distribution distribution) {

        private Setup with(ClusterHttpPorts ports) {
            return new Setup(name, managers, agents, ports.applyTo(distribution));
        }
    }

    /**
     * Runs a lab and returns when it has been stopped.
     *
     * @param preferredPorts the ports for domains, unless they are taken
     * @param onReady receives the details needed to connect to the cluster
     */
    public static void run(Setup setup, ClusterHttpPorts preferredPorts, InterruptHooks interrupts,
            Consumer<LabResponse> onReady) throws IOException, InterruptedException {
        // Agents listen only while a domain exists, so a free port may still belong to another lab.
        try (PortLock http = FreePorts.lockPreferring(preferredPorts.http());
                PortLock https = FreePorts.lockPreferring(preferredPorts.https());
                ClusterDirectory directory = ClusterDirectory.create(LabSocket.prefix(setup.name()));
                InterruptHooks.Registration _ = interrupts.register(directory::close);
                ServerSocketChannel listener = new LabSocket(directory.path()).listen()) {
            LabDaemon daemon = start(setup.with(new ClusterHttpPorts(http.port(), https.port())), directory, listener);
            onReady.accept(daemon.welcome);
            daemon.stopped.await();
        }
    }

    /**
     * Runs a lab for the duration of one action. If the action fails, the lab's files are retained, because the logs
     * show the cause.
     */
    public static void runDuring(Setup setup, InterruptHooks interrupts, Runnable action) throws IOException {
        try (ClusterDirectory directory = ClusterDirectory.create(LabSocket.prefix(setup.name()));
                InterruptHooks.Registration _ = interrupts.register(directory::close);
                ServerSocketChannel listener = new LabSocket(directory.path()).listen();
                ClusterHarness cluster = start(setup, directory, listener).cluster) {
            // Terminates instead of killing, even after a failure: a JVM writes its AOT recording only on an orderly exit.
            try (Closeable _ = cluster::terminate) {
                action.run();
            } catch (CommandException | LabFailure e) {
                if (directory.isClosed()) {
                    throw new CommandException(ExitCode.INTERRUPTED, "interrupted");
                }
                directory.leaveFiles();
                throw new CommandException(ExitCode.FAILURE,
                        LabFailure.line(e) + "; see the logs in " + directory.path());
            }
        }
    }

    private static LabDaemon start(Setup setup, ClusterDirectory directory, ServerSocketChannel listener) {
        // Check only after listening, so that at least one of two concurrent starts sees the other.
        if (LabSocket.find(setup.name()).size() > 1) {
            throw new CommandException(ExitCode.FAILURE,
                    "the lab '" + setup.name() + "' is already running: stop it with 'mure lab stop --name "
                            + setup.name() + "', or give this one another --name");
        }
        LabDaemon daemon =
                new LabDaemon(Lab.startHarness(setup.managers(), setup.agents(), setup.distribution(), directory));
        Thread.ofVirtual().start(() -> daemon.serve(listener));
        return daemon;
    }

    private void serve(ServerSocketChannel listener) {
        try {
            while (true) {
                SocketChannel connection = listener.accept();
                // The JVM waits for non-daemon threads, so the client that stopped the lab still gets its response.
                Thread.ofPlatform().daemon(false).start(() -> LabSocket.serve(connection, this::handle));
            }
        } catch (IOException e) {
            stopped.countDown();
        }
    }

    private LabResponse handle(List<String> request) {
        return switch (request.getFirst()) {
            case WELCOME -> welcome;
            case HOSTS -> LabResponse.of(cluster.hosts(), new TemplateObject());
            case HTTP_PORT -> LabResponse.of(Integer.toString(cluster.httpPort()), new TemplateObject());
            case STATUS -> injector.status();
            case CHECK -> {
                injector.check(FaultAction.parse(request.subList(1, request.size())));
                yield LabResponse.of("", new TemplateObject());
            }
            case STOP -> stop();
            default -> injector.apply(FaultAction.parse(request));
        };
    }

    private LabResponse stop() {
        try (cluster) {
            return LabReport.stopped(true);
        } finally {
            stopped.countDown();
        }
    }
}
