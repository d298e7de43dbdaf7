package dev.mure.cli.command.notify;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.SecretInput;
import dev.mure.cli.context.PrivateFile;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.node.TextFile;
import dev.mure.v1.AddReceiverRequest;
import dev.mure.v1.AddReceiverResponse;
import dev.mure.v1.Receiver;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure notify add}. Its errors quote no argument that may be a misplaced URL. */
final class NotifyAdd implements Command {
    private static final int MAX_BYTES = 8192;

    @Override
    public CommandSpec spec() {
        return FlagSpecs.command("[OPTIONS] NAME [FILE|-]",
                "Add a receiver of notifications, with its URL from a file or standard input.", "",
                "It gets a message when a problem of 'mure explain' has lasted a minute and when the problem ends, and"
                        + " for rollbacks and failed jobs and backups. The URL is stored like a secret, and may contain"
                        + " USER:PASSWORD@ or, for ntfy, TOKEN@.")
                .value("--format", "FORMAT", "json (the default), slack (also for Discord and Mattermost), ntfy, or"
                        + " heartbeat: no messages, but a GET request every minute while the cluster has a quorum.")
                .flag("--include-output", "Include the last output of failed tasks, which may contain secrets.")
                .flag("--replace", "Replace a receiver of this name. The messages that wait for it are retained.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        List<String> arguments = flags.requireArguments("NAME");
        if (arguments.stream().anyMatch(argument -> argument.contains("://"))) {
            throw new CliUsageException("the URL is a secret, and other users can see arguments: give it in a file or"
                    + " on standard input");
        }
        if (arguments.size() > 2) {
            throw new CliUsageException("too many arguments: expected only NAME and FILE");
        }
        String name = arguments.getFirst();
        AddReceiverRequest request = AddReceiverRequest.newBuilder().setRequest(invocation.newRequestId(0))
                .setName(name).setFormat(format(flags)).setIncludeOutput(flags.isSet("--include-output"))
                .setReplace(flags.isSet("--replace"))
                .setUrl(readUrl(arguments.size() == 2 ? arguments.get(1) : "-", invocation)).build();
        invocation.client().call(request, AddReceiverResponse.getDefaultInstance());
        invocation.out().append(name).append('\n');
        return ExitCode.OK;
    }

    private static Receiver.Format format(Flags flags) {
        String format = Objects.requireNonNullElse(flags.value("--format"), "json");
        return switch (format) {
            case "json" -> Receiver.Format.JSON;
            case "slack" -> Receiver.Format.SLACK;
            case "ntfy" -> Receiver.Format.NTFY;
            case "heartbeat" -> Receiver.Format.HEARTBEAT;
            default -> throw Flags.invalid("--format", format, "json, slack, ntfy or heartbeat");
        };
    }

    private static String readUrl(String file, Invocation invocation) {
        String url = (file.equals("-") ? SecretInput.read("URL: ", invocation.in()) : readFile(file)).strip();
        if (url.isEmpty()) {
            throw new CommandException(ExitCode.FAILURE,
                    (file.equals("-") ? "standard input" : file) + " is empty: it must contain the URL");
        }
        return url;
    }

    private static String readFile(String file) {
        try (InputStream in = Files.newInputStream(Path.of(file))) {
            return TextFile.decode(in.readNBytes(MAX_BYTES));
        } catch (IOException e) {
            throw new CommandException(ExitCode.FAILURE, "the URL's file can't be read: " + PrivateFile.reason(e));
        }
    }
}
