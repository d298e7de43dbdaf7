package dev.mure.cli.command.lab.keeper;

import dev.mure.cli.command.lab.fault.Fault;
import dev.mure.cli.process.CommandFailure;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.process.Interrupts;
import dev.mure.lab.ClusterFolder;
import dev.mure.lab.Distribution;
import dev.mure.lab.Lab;
import dev.mure.lab.LabFailure;
import dev.mure.lab.LocalCluster;
import dev.mure.node.template.Document;
import java.io.IOException;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;

/** A lab from its start to its end. */
public final class Keeper {
    /** The orders beside faults: how to reach the cluster. */
    public static final String WELCOME = "welcome";
    /** The value of {@code MURE_HOST} alone. */
    public static final String HOSTS = "hosts";
    public static final String STATUS = "status";
    /** Before a fault: whether this lab has what it takes. */
    public static final String CHECK = "check";
    public static final String STOP = "stop";

    private final LocalCluster cluster;
    private final Experiment experiment;
    private final Answer welcome;
    private final CountDownLatch stopped = new CountDownLatch(1);

    private Keeper(LocalCluster cluster) {
        this.cluster = cluster;
        this.experiment = new Experiment(cluster);
        this.welcome = LabReport.welcome(cluster);
    }

    /** Which lab it is to be. */
    public record Setup(String name, int managers, int agents, Distribution distribution) {}

    /**
     * Returns when the lab was stopped.
     *
     * @param ready is told how to reach the cluster
     */
    public static void keep(Setup setup, Interrupts interrupts, Consumer<Answer> ready)
            throws IOException, InterruptedException {
        try (ClusterFolder folder = ClusterFolder.create(LabSocket.prefix(setup.name()));
                Interrupts.Registration _ = interrupts.before(folder::close);
                ServerSocketChannel door = new LabSocket(folder.path()).listen()) {
            Keeper keeper = start(setup, folder, door);
            ready.accept(keeper.welcome);
            keeper.stopped.await();
        }
    }

    /** Keeps a lab for one piece of work. If that fails the lab's files stay, since its logs say why. */
    public static void keepDuring(Setup setup, Interrupts interrupts, Runnable work) throws IOException {
        try (ClusterFolder folder = ClusterFolder.create(LabSocket.prefix(setup.name()));
                Interrupts.Registration _ = interrupts.before(folder::close);
                ServerSocketChannel door = new LabSocket(folder.path()).listen();
                LocalCluster cluster = start(setup, folder, door).cluster) {
            try {
                work.run();
                // Not killed: only a JVM that ends in order writes its AOT cache.
                cluster.terminate();
            } catch (CommandFailure | LabFailure e) {
                if (folder.isClosed()) {
                    throw new CommandFailure(ExitCode.INTERRUPTED, "interrupted");
                }
                folder.leaveFiles();
                throw new CommandFailure(ExitCode.FAILURE, LabFailure.line(e) + "; see the logs in " + folder.path());
            }
        }
    }

    private static Keeper start(Setup setup, ClusterFolder folder, ServerSocketChannel door) {
        // Only now that it listens, so that of two starts at the same time at least one sees the other.
        if (LabSocket.find(setup.name()).size() > 1) {
            throw new CommandFailure(ExitCode.FAILURE,
                    "the lab '" + setup.name() + "' runs already: end it with 'mure lab stop --name "
                            + setup.name() + "', or give this one another --name");
        }
        Keeper keeper = new Keeper(Lab.start(setup.managers(), setup.agents(), setup.distribution(), folder));
        Thread.ofVirtual().start(() -> keeper.serve(door));
        return keeper;
    }

    private void serve(ServerSocketChannel door) {
        try {
            while (true) {
                SocketChannel connection = door.accept();
                // The JVM waits for these, so whoever stopped the lab still gets the answer.
                Thread.ofPlatform().daemon(false).start(() -> LabSocket.answer(connection, this::obey));
            }
        } catch (IOException e) {
            stopped.countDown();
        }
    }

    private Answer obey(List<String> order) {
        return switch (order.getFirst()) {
            case WELCOME -> welcome;
            case HOSTS -> Answer.of(cluster.hosts(), new Document());
            case STATUS -> experiment.status();
            case CHECK -> {
                experiment.check(Fault.parse(order.subList(1, order.size())));
                yield Answer.of("", new Document());
            }
            case STOP -> stop();
            default -> experiment.apply(Fault.parse(order));
        };
    }

    private Answer stop() {
        try (cluster) {
            return LabReport.stopped(true);
        } finally {
            stopped.countDown();
        }
    }
}
