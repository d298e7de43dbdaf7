package dev.mure.cli.command.access;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.ExitCode;
import dev.mure.client.transport.LogResumption;
import dev.mure.features.LogMatcher;
import dev.mure.features.ProtoTime;
import dev.mure.v1.LogRange;
import dev.mure.v1.ReadLogsRequest;
import dev.mure.v1.ReadLogsResponse;
import java.time.Instant;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure service logs} and {@code mure stack logs}: prints the output of tasks on all nodes. */
public final class ServiceLogs implements Command {
    private static final String HELP_DETAILS =
            "Lines from all nodes are merged in time order. Unreachable nodes are reported and skipped. The tasks'"
                    + " standard error goes to this command's standard error. A period, a text, a revision or a run also reaches"
                    + " the saved logs of earlier tasks, by default for a week. Removing a service or its stack"
                    + " deletes them.";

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
                ? FlagSpecs.command("[OPTIONS] STACK", "Fetch the logs of a stack's services.", "", HELP_DETAILS)
                : FlagSpecs.command("[OPTIONS] SERVICE|TASK", "Fetch the logs of a service or task.",
                        "",
                        HELP_DETAILS)
                        .value("--revision", "NUMBER", "Show only the tasks of this revision.")
                        .value("--run", "NUMBER", "Show only the tasks of this run of a scheduled job.");
    }

    @Override
    public CommandSpec spec() {
        return baseSpec().flag("-f", "--follow", "Follow log output.")
                .value("-n", "--tail", "NUMBER",
                        "Number of lines to show from the end of each task's log. Default: all.")
                .value("--since", "TIME",
                        "Show logs since this time: 2026-01-02T13:23:37Z, yesterday, seconds since 1970, or how long"
                                + " ago, such as 42m or 2d.")
                .value("--until", "TIME", "Show logs up to this time.")
                .value("--grep", "TEXT", "Show only lines that contain this literal text. Colour codes are ignored.")
                .flag("-i", "--ignore-case", "Make --grep case-insensitive.")
                .flag("-t", "--timestamps", "Show timestamps.")
                .flag("--details", "Show extra details that the engine recorded with each line.")
                .flag("--raw", "Print the lines without a prefix.")
                .flag("--no-task-ids", "Do not include task IDs.")
                .flag("--no-resolve", "Do not map IDs to names.")
                .flag("--no-trunc", "Do not truncate IDs.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        ReadLogsRequest.Builder request =
                ReadLogsRequest.newBuilder().setWithRetainedFailures(true)
                        .setRange(range(flags, invocation.environment().time().now()));
        if (forStack) {
            request.setStack(flags.onlyArgument("STACK"));
        } else {
            request.setTarget(flags.onlyArgument("SERVICE|TASK"));
            if (flags.has("--revision")) {
                request.setRevision(flags.positiveNumber("--revision"));
            }
            if (flags.has("--run")) {
                request.setRun(flags.count("--run", Integer.MAX_VALUE));
            }
        }
        LogPrinter printer = new LogPrinter(invocation.environment(),
                new LogPrinter.Style(flags.isSet("--raw"), flags.isSet("--timestamps"), flags.isSet("--details"),
                        !flags.isSet("--no-task-ids"), flags.isSet("--no-trunc"), !flags.isSet("--no-resolve")));
        invocation.client().requireAllManagersSupport(request.build());
        LogResumption resumption = new LogResumption(request.build());
        invocation.client().streams().follow(resumption::request, ReadLogsResponse.getDefaultInstance(), response -> {
            if (resumption.advance(response)) {
                print(response, printer, invocation);
            }
        }, warning -> print(ReadLogsResponse.newBuilder().setTrouble(warning).build(), printer, invocation),
                printer::flush);
        printer.endLine();
        return resumption.hasFailed() ? ExitCode.FAILURE : ExitCode.OK;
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
        if (flags.has("--until")) {
            range.setUntil(flags.time("--until", now));
            if (range.getFollow()) {
                throw new CliUsageException("--until conflicts with --follow: give only one");
            }
            if (ProtoTime.toInstant(range.getUntil()).isBefore(ProtoTime.toInstant(range.getSince()))) {
                throw Flags.invalid("--until", String.valueOf(flags.value("--until")), "a later time than --since");
            }
        }
        if (flags.has("--grep")) {
            range.setGrep(String.valueOf(flags.value("--grep")));
            if (range.getGrep().isEmpty() || range.getGrepBytes().size() > LogMatcher.MAX_TEXT_BYTES) {
                throw new CliUsageException("--grep needs a text of 1 to " + LogMatcher.MAX_TEXT_BYTES + " bytes");
            }
        }
        if (flags.isSet("--ignore-case") && !flags.has("--grep")) {
            throw new CliUsageException("--ignore-case needs --grep TEXT");
        }
        return range.setIgnoreCase(flags.isSet("--ignore-case")).build();
    }

    private static void print(ReadLogsResponse response, LogPrinter printer, Invocation invocation) {
        switch (response.getKindCase()) {
            case SOURCE -> printer.addSource(response.getSource());
            case LOG -> response.getLog().getLog().getLinesList()
                    .forEach(line -> printer.print(response.getLog().getTaskId(), line));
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
}
