package dev.mure.cli.command.access;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.connect.ControlClient;
import dev.mure.cli.connect.ResumedStream;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.process.TimeSource;
import dev.mure.v1.LogLine;
import dev.mure.v1.LogLines;
import dev.mure.v1.LogPosition;
import dev.mure.v1.LogRange;
import dev.mure.v1.ReadLog;
import dev.mure.v1.ReadLogsRequest;
import dev.mure.v1.ReadLogsResponse;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure service logs} and {@code mure stack logs}: prints the output of tasks on all nodes. */
public final class ServiceLogs implements Command {
    private static final String HELP_DETAILS =
            "Lines of all nodes come in the order of time. A node that can't be reached is named, and the others go on."
                    + " Lines that tasks wrote to their standard error go to that of this command.";

    private final boolean forStack;

    private ServiceLogs(boolean forStack) {
        this.forStack = forStack;
    }

    /** Creates the command for one service or one of its tasks. */
    public static ServiceLogs ofService() {
        return new ServiceLogs(false);
    }

    /** Creates the command for all services of a stack. */
    public static ServiceLogs ofStack() {
        return new ServiceLogs(true);
    }

    private FlagSpecs baseSpec() {
        return forStack
                ? FlagSpecs.command("[OPTIONS] STACK", "Print what the services of a stack wrote.", "", HELP_DETAILS)
                : FlagSpecs.command("[OPTIONS] SERVICE|TASK", "Print what the tasks of a service, or one task, wrote.",
                        "",
                        HELP_DETAILS);
    }

    @Override
    public CommandSpec spec() {
        return baseSpec().flag("-f", "--follow", "Go on with what they write.")
                .value("-n", "--tail", "NUMBER", "Only so many of the last lines of each task. Default: all.")
                .value("--since", "TIME", "Nothing older: 2026-01-02T13:23:37Z, seconds since 1970, or 42m for 42"
                        + " minutes ago.")
                .flag("-t", "--timestamps", "Print when each line was written.")
                .flag("--details", "Print what the engine noted with each line.")
                .flag("--raw", "Print the lines alone.")
                .flag("--no-task-ids", "Leave out the tasks' ids.")
                .flag("--no-resolve", "Print ids in place of names.")
                .flag("--no-trunc", "Print whole ids.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        ReadLogsRequest.Builder request =
                ReadLogsRequest.newBuilder().setRange(range(flags, invocation.environment().time().now()));
        if (forStack) {
            request.setStack(flags.onlyArgument("STACK"));
        } else {
            request.setTarget(flags.onlyArgument("SERVICE|TASK"));
        }
        LogPrinter printer = new LogPrinter(invocation.environment(),
                new LogPrinter.Style(flags.isSet("--raw"), flags.isSet("--timestamps"), flags.isSet("--details"),
                        !flags.isSet("--no-task-ids"), flags.isSet("--no-trunc"), !flags.isSet("--no-resolve")));
        new LogReader(invocation.client(), invocation.environment().time(), request.build())
                .read(response -> print(response, printer, invocation));
        printer.endLine();
        return ExitCode.OK;
    }

    private static LogRange range(Flags flags, Instant now) {
        LogRange.Builder range = LogRange.newBuilder().setFollow(flags.isSet("--follow"));
        String tail = flags.value("--tail");
        // Docker treats a negative number as "all".
        if (tail != null && !tail.equals("all") && !tail.startsWith("-")) {
            range.setTail(flags.count("--tail", Integer.MAX_VALUE));
        }
        if (flags.has("--since")) {
            range.setSince(flags.time("--since", now));
        }
        return range.build();
    }

    private static void print(ReadLogsResponse response, LogPrinter printer, Invocation invocation) {
        switch (response.getKindCase()) {
            case SOURCE -> printer.addSource(response.getSource());
            case LOG -> {
                response.getLog().getLog().getLinesList()
                        .forEach(line -> printer.print(response.getLog().getTaskId(), line));
                printer.flush();
            }
            case TROUBLE -> {
                printer.endLine();
                printer.flush();
                invocation.err().append("mure: ").append(response.getTrouble()).append('\n').flush();
            }
            case KIND_NOT_SET -> {
                // Ignore response kinds from a newer manager.
            }
        }
    }

    /**
     * Reads logs through any available manager. If the manager is lost, resumes at the next one without gaps or duplicate
     * lines.
     */
    private static final class LogReader {
        private final ControlClient client;
        private final TimeSource time;
        private final ReadLogsRequest request;
        private final Map<String, LogPosition> received = new LinkedHashMap<>();

        LogReader(ControlClient client, TimeSource time, ReadLogsRequest request) {
            this.client = client;
            this.time = time;
            this.request = request;
        }

        /** Delivers every response to the consumer until the stream ends. */
        void read(Consumer<ReadLogsResponse> consumer) {
            new ResumedStream(client, time).read(tries -> client.streams().readLogs(nextRequest(), tries), response -> {
                consumer.accept(response);
                recordPosition(response);
            });
        }

        private ReadLogsRequest nextRequest() {
            ReadLogsRequest.Builder resumed = request.toBuilder();
            received.forEach((task, position) -> resumed
                    .addReceived(ReadLog.newBuilder().setTaskId(task).setPosition(position)));
            return resumed.build();
        }

        private void recordPosition(ReadLogsResponse response) {
            LogLines lines = response.getLog().getLog();
            if (lines.hasCaughtUp()) {
                received.put(response.getLog().getTaskId(), lines.getCaughtUp());
            } else if (lines.getLinesCount() > 0) {
                LogLine last = lines.getLines(lines.getLinesCount() - 1);
                received.put(response.getLog().getTaskId(),
                        LogPosition.newBuilder().setAt(last.getAt()).setNumber(last.getNumber()).build());
            }
        }
    }
}
