package dev.mure.it.volumes;

import dev.mure.it.cluster.CommandWaits;
import dev.mure.it.docker.HostImages;
import dev.mure.lab.FreePorts;
import dev.mure.lab.MureCli;
import dev.mure.lab.SystemCommand;
import dev.mure.testing.ThirdPartyTools;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A PostgreSQL server with the tables of {@code pgbench}. It listens on the host's loopback interface, so it has the
 * same address on every engine.
 */
public final class Postgres {

    /** The scale factor at which the tables have 1 GB. */
    public static final int ONE_GIGABYTE = 68;
    public static final String DATA_DIRECTORY = "/var/lib/postgresql/data";
    public static final String PASSWORD = "only-for-tests";

    private static final Pattern PROCESSED = Pattern.compile("transactions actually processed: (\\d+)");

    private final int port = FreePorts.next();
    /** Debian has only some of them on the path. */
    private final Path programs =
            Path.of(SystemCommand.run(List.of(ThirdPartyTools.packaged("pg_config").toString(), "--bindir")));

    public int port() {
        return port;
    }

    /** Returns the image and the command of a server. */
    public List<String> imageAndCommand() {
        return List.of(HostImages.POSTGRES, "docker-entrypoint.sh", "postgres", "-p", Integer.toString(port), "-c",
                "listen_addresses=127.0.0.1", "-c", "max_wal_size=128MB");
    }

    /** Creates a service of one server, and waits until it accepts connections. */
    public void createService(MureCli mure, String service, String volume) {
        createService(mure, service, volume, List.of());
    }

    /** Creates a service whose write-ahead log is in a volume of its own. */
    public void createService(MureCli mure, String service, String volume, String logVolume) {
        createService(mure, service, volume, List.of("--mount", "type=volume,source=" + logVolume + ",target=/wal",
                "--env", "POSTGRES_INITDB_WALDIR=/wal"));
    }

    private void createService(MureCli mure, String service, String volume, List<String> flags) {
        List<String> arguments = new ArrayList<>(List.of("service", "create", "--name", service, "--network", "host",
                "--mount", "type=volume,source=" + volume + ",target=" + DATA_DIRECTORY, "--env",
                "POSTGRES_PASSWORD=" + PASSWORD, "--stop-signal", "SIGINT", "--stop-grace-period", "1m",
                "--update-monitor", "1s"));
        arguments.addAll(flags);
        arguments.addAll(imageAndCommand());
        mure.run(arguments.toArray(String[]::new)).succeeded();
        awaitReady();
    }

    public void awaitReady() {
        CommandWaits.awaiting("PostgreSQL is ready").ignoreExceptions().until(() -> query("SELECT 1").equals("1"));
    }

    public void createTables(int scale) {
        String _ = SystemCommand.run(command("pgbench", "--initialize", "--init-steps=dtGvp", "--scale=" + scale));
        String _ = query("CHECKPOINT");
    }

    /** Makes the server give up the segments of its log that it has written so far. */
    public void recycleLog() {
        String _ = query("SELECT pg_switch_wal()");
        String _ = query("CHECKPOINT");
    }

    public String query(String sql) {
        return SystemCommand.run(command("psql", "--no-align", "--tuples-only", "--command", sql));
    }

    /** Returns the number of committed transactions of {@code pgbench}. */
    public long transactions() {
        return Long.parseLong(query("SELECT count(*) FROM pgbench_history"));
    }

    /** Returns the sums of accounts, tellers, branches and history, which every transaction changes equally. */
    public List<String> balanceSums() {
        return List.of(query("""
                SELECT (SELECT sum(abalance) FROM pgbench_accounts), (SELECT sum(tbalance) FROM pgbench_tellers),
                       (SELECT sum(bbalance) FROM pgbench_branches), (SELECT sum(delta) FROM pgbench_history)
                """).split("\\|", -1));
    }

    /** Fails if a table or an index is corrupt. */
    public void amcheck() {
        String _ = SystemCommand.run(command("pg_amcheck", "--install-missing", "--heapallindexed"));
    }

    /** Starts 100 transactions a second, until the server stops, and waits for the first ones. */
    public Load startLoad() {
        long before = transactions();
        try {
            Load load = new Load(new ProcessBuilder(command("pgbench", "--no-vacuum", "--client=2", "--rate=100",
                    "--time=3600")).redirectErrorStream(true).start());
            CommandWaits.awaiting("pgbench commits").until(() -> transactions() > before + 100);
            return load;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private List<String> command(String program, String... arguments) {
        List<String> command = new ArrayList<>(List.of("env", "LC_ALL=C", "PGHOST=127.0.0.1", "PGPORT=" + port,
                "PGUSER=postgres", "PGPASSWORD=" + PASSWORD, programs.resolve(program).toString()));
        command.addAll(List.of(arguments));
        return command;
    }

    /** A running {@code pgbench}. */
    public record Load(Process process) implements AutoCloseable {

        /** Waits until the server has stopped, and returns the number of transactions that it acknowledged. */
        public long awaitAcknowledged() throws IOException {
            CommandWaits.awaiting("pgbench has lost its server").until(() -> !process.isAlive());
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            Matcher processed = PROCESSED.matcher(output);
            if (!processed.find()) {
                throw new IOException("pgbench wrote: " + output);
            }
            return Long.parseLong(processed.group(1));
        }

        @Override
        public void close() {
            process.destroyForcibly();
        }
    }
}
