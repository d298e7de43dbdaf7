package dev.mure.manager.replication.raft;

import dev.mure.lab.FreePorts;
import dev.mure.manager.replication.raft.disk.RaftSettings;
import dev.mure.manager.replication.raft.workarounds.PeerOnlyFilter;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.TimeDuration;

/** A single-member cluster in a child process, for faults that must not affect the test JVM. */
public final class MemberProcess implements AutoCloseable {

    private static final String LEADING = "@leading";
    private static final String COMMITTED = "@committed";

    private final Process process;
    private final BufferedReader out;

    private MemberProcess(Process process) {
        this.process = process;
        out = new BufferedReader(new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8));
    }

    /**
     * Starts the process and waits until the member is leader.
     *
     * @param limits shell commands to run first, for example {@code ulimit -f 4096;}
     * @param closeThreshold the longest pause that Ratis tolerates; zero for the production setting
     */
    public static MemberProcess start(String limits, Path dataDir, Duration closeThreshold) throws IOException {
        List<String> command = new ArrayList<>(List.of("sh", "-c", limits + " exec \"$@\"", "sh",
                ProcessHandle.current().info().command().orElseThrow(), "-Xmx256m", "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "--enable-native-access=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow",
                "-cp", System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")),
                MemberProcess.class.getName(), dataDir.toString(), Integer.toString(FreePorts.next()),
                Long.toString(closeThreshold.toMillis())));
        Process process = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
        MemberProcess member = new MemberProcess(process);
        if (!member.awaitLine(LEADING)) {
            throw new IOException("the member exited with " + process.onExit().join().exitValue() + " before it led");
        }
        return member;
    }

    /**
     * Commits a transaction of the given size. Returns true once it is committed, or false if the process exits first.
     */
    public boolean commit(int bytes) throws IOException {
        try {
            process.getOutputStream().write((bytes + "\n").getBytes(StandardCharsets.UTF_8));
            process.getOutputStream().flush();
            return awaitLine(COMMITTED);
        } catch (IOException e) {
            return false;
        }
    }

    public void signal(String name) throws IOException, InterruptedException {
        Process kill = new ProcessBuilder("kill", "-" + name, Long.toString(process.pid())).inheritIO().start();
        if (kill.waitFor() != 0) {
            throw new IOException("kill failed");
        }
    }

    public int exitCode(Duration timeout) throws InterruptedException {
        if (!process.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
            throw new AssertionError("the process still runs");
        }
        return process.exitValue();
    }

    public boolean isAlive() {
        return process.isAlive();
    }

    private boolean awaitLine(String expected) throws IOException {
        // A test's timeout cannot interrupt a read from a pipe, so another thread reads.
        FutureTask<Boolean> found = new FutureTask<>(() -> out.lines().anyMatch(expected::equals));
        Thread.ofPlatform().daemon().start(found);
        try {
            return found.get();
        } catch (ExecutionException e) {
            throw new IOException(e.getCause());
        } catch (InterruptedException e) {
            close();
            Thread.currentThread().interrupt();
            throw new AssertionError("the member did not print " + expected, e);
        }
    }

    @Override
    public void close() {
        process.destroyForcibly();
    }

    /**
     * Entry point of the child process: commits one transaction per input line, and exits on a fatal error as a manager
     * would.
     */
    public static void main(String[] args) throws Exception {
        int port = Integer.parseInt(args[1]);
        long closeThreshold = Long.parseLong(args[2]);
        RaftSettings settings = RaftSettings.of(Path.of(args[0]), "127.0.0.1", port, "127.0.0.1:" + port);
        RaftEnvironment environment =
                new RaftEnvironment(System::nanoTime, new PeerOnlyFilter(certificate -> false), properties -> {
                    if (closeThreshold > 0) {
                        RaftServerConfigKeys.setCloseThreshold(properties,
                                TimeDuration.valueOf(closeThreshold, TimeUnit.MILLISECONDS));
                    }
                }, TestKeys.fresh(), Optional.empty());
        RaftMember member = RaftBootstrap.initialise(settings, "c", "n", environment);
        CompletableFuture<Void> _ =
                member.fatalError().thenAccept(reason -> Runtime.getRuntime().halt(reason.kind().exitCode()));
        System.out.println(LEADING);
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8)).lines()
                .forEach(line -> commit(member, Integer.parseInt(line)));
    }

    private static void commit(RaftMember member, int bytes) {
        try {
            while (true) {
                var term = member.openTerm();
                if (term.isPresent()) {
                    var batch = TestCluster.put(term.get(), "n", "x".repeat(bytes));
                    if (term.get().submit(batch).get() instanceof CommitOutcome.Applied) {
                        System.out.println(COMMITTED);
                        return;
                    }
                }
                Thread.sleep(10);
            }
        } catch (Exception e) {
            throw new UncheckedIOException(new IOException(e));
        }
    }
}
