package dev.mure.manager;

import dev.mure.backup.PassphrasePrompt;
import dev.mure.features.MureVersion;
import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.lifecycle.start.StartupException;
import dev.mure.manager.lifecycle.start.UsageException;
import dev.mure.manager.replication.raft.FatalReason;
import dev.mure.manager.replication.raft.disk.RaftStartException;
import dev.mure.manager.replication.raft.workarounds.DeserializationFilter;
import dev.mure.node.FatalErrors;
import dev.mure.node.HeapGrowth;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.slf4j.bridge.SLF4JBridgeHandler;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

/** Entry point of {@code mure manager}. */
public final class ManagerMain {

    private static final int EXIT_USAGE = 125;

    private ManagerMain() {}

    /** Runs the manager until the process is asked to stop. */
    public static void main(String[] args) {
        FatalErrors.install();
        HeapGrowth.start();
        bridgeJdkLogging();
        DeserializationFilter.installGlobally();
        // The JDK has an optimized implementation of this curve, which the signatures also use.
        System.setProperty("jdk.tls.namedGroups", "secp256r1");
        // A resumed TLS session would skip the certificate check, and so miss that a node was removed.
        System.setProperty("jdk.tls.server.newSessionTicketCount", "0");
        System.exit(execute(System.out, System.err, args));
    }

    /** Routes java.util.logging, which some libraries use, to SLF4J. */
    private static void bridgeJdkLogging() {
        SLF4JBridgeHandler.removeHandlersForRootLogger();
        SLF4JBridgeHandler.install();
    }

    /**
     * Returns the flags, subcommands and exit codes. The CLI also generates shell completion and the manual from them.
     */
    public static CommandLine commandLine() {
        return commandLine(System.out);
    }

    private static CommandLine commandLine(PrintStream out) {
        CommandLine command = new CommandLine(new ManagerCommand());
        command.addSubcommand(new RecoverCommand(out));
        command.addSubcommand(new RestoreCommand(out, PassphrasePrompt.ON_TERMINAL, InstantSource.system()));
        Stream.concat(Stream.of(command), command.getSubcommands().values().stream())
                .forEach(line -> line.getCommandSpec().version("Mure " + MureVersion.CURRENT));
        command.getCommandSpec().usageMessage().exitCodeListHeading("%nExit codes:%n").exitCodeList(exitCodes());
        return command;
    }

    private static Map<String, String> exitCodes() {
        Map<String, String> codes = new LinkedHashMap<>();
        codes.put("0", "The manager was stopped, left the swarm, or is the service of a worker.");
        codes.put("1", "The manager failed to start. The last line of output gives the reason.");
        for (FatalReason.Kind kind : FatalReason.Kind.values()) {
            codes.put(Integer.toString(kind.exitCode()), kind.description());
        }
        codes.put(Integer.toString(EXIT_USAGE), "The command line is wrong.");
        return codes;
    }

    static int execute(PrintStream out, PrintStream err, String... args) {
        CommandLine command = commandLine(out);
        command.setParameterExceptionHandler((exception, parsed) -> reportUsageError(err, exception));
        command.setExecutionExceptionHandler((exception, line, parsed) -> reportFailure(err, exception));
        return command.execute(args);
    }

    private static int reportUsageError(PrintStream err, ParameterException exception) {
        return printError(err, exception.getMessage() + "; see 'mure manager --help'", EXIT_USAGE);
    }

    private static int reportFailure(PrintStream err, Exception exception) {
        return switch (exception) {
            case UsageException usage -> printError(err, Statuses.message(usage), EXIT_USAGE);
            case StartupException start -> printError(err, Statuses.message(start), start.exitCode());
            case RaftStartException start -> printError(err, Statuses.message(start), start.exitCode());
            case AccessDeniedException denied ->
                    printError(err, "no access to " + denied.getFile()
                            + ": run as the owner of the data directory, or choose another with --data-dir", 1);
            case FileSystemException file when file.getReason() == null ->
                    printError(err, file.getFile() + ": " + file.getClass().getSimpleName(), 1);
            case IOException unreadable -> printError(err, Statuses.message(unreadable), 1);
            default -> {
                exception.printStackTrace(err);
                yield printError(err, "failed: " + exception, 1);
            }
        };
    }

    private static int printError(PrintStream err, String line, int exitCode) {
        err.println("mure manager: " + line);
        return exitCode;
    }
}
