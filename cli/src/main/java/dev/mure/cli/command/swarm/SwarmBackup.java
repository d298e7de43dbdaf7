package dev.mure.cli.command.swarm;

import dev.mure.backup.BackupWriter;
import dev.mure.backup.Passphrase;
import dev.mure.backup.PassphrasePrompt;
import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.connect.ControlApiException;
import dev.mure.cli.connect.ControlClient;
import dev.mure.cli.connect.Endpoint;
import dev.mure.cli.connect.MessageStream;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.process.InterruptHooks;
import dev.mure.client.transport.FailureKind;
import dev.mure.client.transport.Retries;
import dev.mure.client.transport.RetryBudget;
import dev.mure.client.transport.RpcException;
import dev.mure.v1.BackUpClusterRequest;
import dev.mure.v1.BackUpClusterResponse;
import dev.mure.v1.BackupHeader;
import dev.mure.v1.RecordClusterBackupRequest;
import dev.mure.v1.RecordClusterBackupResponse;
import dev.mure.v1.RecordRefusedBackupRequest;
import dev.mure.v1.RecordRefusedBackupResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;

/**
 * {@code mure swarm backup}: saves the whole state in one file. If the stream from a manager breaks, starts over with
 * the next manager.
 */
final class SwarmBackup implements Command {
    /** Time after which no new attempt starts. An attempt in progress may continue for as long as it receives data. */
    private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(30);
    /** A stream that is idle for longer is considered broken. */
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(15);

    private final PassphrasePrompt prompt;
    private final SecureRandom random;

    SwarmBackup(PassphrasePrompt prompt, SecureRandom random) {
        this.prompt = prompt;
        this.random = random;
    }

    @Override
    public CommandSpec spec() {
        return FlagSpecs.command("[OPTIONS] FILE", "Back up the cluster state to a file.", "",
                "The managers keep running, and any of them can serve the backup. FILE is written atomically and is"
                        + " readable only by its owner: it contains all secrets, the private key of the cluster's"
                        + " certificate authority and the join tokens. In a terminal, the command asks for a"
                        + " passphrase. Elsewhere it needs --passphrase-file or --plaintext.")
                .value("--passphrase-file", "FILE", "Encrypt the backup with the passphrase in a file.")
                .flag("--passphrase", "Prompt for a passphrase and encrypt the backup with it. This is the default.")
                .flag("--plaintext", "Do not encrypt the backup.")
                .flag("-f", "--force", "Overwrite FILE if it exists.")
                .footer("", "'mure manager restore --check FILE' verifies a backup and shows its contents;",
                        "'mure manager restore FILE' restores it as the first manager of a cluster.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        Path file = target(flags.onlyArgument("FILE"), flags.isSet("--force"));
        Optional<Passphrase> passphrase = passphrase(invocation);
        BackupHeader header = save(invocation, file, passphrase);
        invocation.out().append("Saved the state at index " + Long.toUnsignedString(header.getIndex()) + ": "
                + header.getNodes() + " nodes, " + header.getServices() + " services, " + header.getTasks()
                + " tasks.\n");
        invocation.out().flush();
        recordTime(invocation);
        return ExitCode.OK;
    }

    /** Reports the backup for the metrics. The file is complete, so a failure does not fail the command. */
    private static void recordTime(Invocation invocation) {
        try {
            invocation.client().call(
                    RecordClusterBackupRequest.newBuilder().setRequest(invocation.newRequestId(0)).build(),
                    RecordClusterBackupResponse.getDefaultInstance());
        } catch (CommandException e) {
            invocation.err()
                    .append("mure: the backup is complete, but the metrics may not show its time: " + e.getMessage()
                            + "\n");
        }
    }

    private static Path target(String argument, boolean force) {
        Path file;
        try {
            file = Path.of(argument);
        } catch (InvalidPathException e) {
            throw new CliUsageException("FILE can't be \"" + argument + "\"");
        }
        if (file.getFileName() == null || Files.isDirectory(file)) {
            throw new CommandException(ExitCode.FAILURE, file + " is a directory: specify a file");
        }
        if (Files.exists(file) && !force) {
            throw new CommandException(ExitCode.FAILURE, file + " already exists: --force overwrites it");
        }
        return file;
    }

    /** Returns empty only for {@code --plaintext}. */
    private Optional<Passphrase> passphrase(Invocation invocation) {
        Flags flags = invocation.flags();
        String file = flags.value("--passphrase-file");
        if (Stream.of(file != null, flags.isSet("--passphrase"), flags.isSet("--plaintext")).filter(given -> given)
                .count() > 1) {
            throw new CliUsageException("give only one of --passphrase, --passphrase-file and --plaintext");
        }
        if (flags.isSet("--plaintext")) {
            return Optional.empty();
        }
        try {
            return Optional.of(file != null
                    ? Passphrase.ofFile(Path.of(file))
                    : Passphrase.promptForNew(prompt).orElseThrow(() -> refuse(invocation)));
        } catch (IllegalArgumentException e) {
            throw new CommandException(ExitCode.FAILURE, String.valueOf(e.getMessage()));
        }
    }

    /** Tells the cluster too, because nobody may read the errors of a cron job. */
    private static CommandException refuse(Invocation invocation) {
        try {
            invocation.client().call(
                    RecordRefusedBackupRequest.newBuilder().setRequest(invocation.newRequestId(0)).build(),
                    RecordRefusedBackupResponse.getDefaultInstance());
        } catch (CommandException e) {
            invocation.warn(List.of("'mure explain' may not report the missing backup: " + e.getMessage()));
        }
        return new CommandException(ExitCode.FAILURE, "no backup was taken, because it has no passphrase: add"
                + " --passphrase-file FILE, use a terminal, or add --plaintext to store all secrets unencrypted");
    }

    private BackupHeader save(Invocation invocation, Path file, Optional<Passphrase> passphrase) {
        ControlClient client = invocation.client();
        Retries<Endpoint> retries = client.newRetries(RetryBudget.failFast(RETRY_TIMEOUT));
        RpcException outOfService = null;
        while (true) {
            try (MessageStream<BackUpClusterResponse> stream = client.streams().open(
                    BackUpClusterRequest.getDefaultInstance(), BackUpClusterResponse.getDefaultInstance(), retries)) {
                return save(stream, invocation.environment().interrupts(), file, passphrase);
            } catch (IOException e) {
                FailureKind kind = FailureKind.of(e);
                if (kind == FailureKind.OUT_OF_SERVICE && e instanceof RpcException error) {
                    outOfService = error;
                }
                if (retries.shouldRetry(kind)) {
                    continue;
                }
                if (outOfService != null) {
                    throw new ControlApiException(outOfService);
                }
                if (kind == FailureKind.UNREACHABLE) {
                    throw client.unreachable(String.valueOf(e.getMessage()));
                }
                throw new CommandException(ExitCode.UNREACHABLE, "no manager at " + client.addresses()
                        + " sent the complete state within " + RETRY_TIMEOUT.toSeconds() + " seconds: "
                        + e.getMessage());
            }
        }
    }

    /**
     * Saves the backup from one stream.
     *
     * @throws IOException if the stream breaks
     * @throws CommandException if the file cannot be written
     */
    private BackupHeader save(MessageStream<BackUpClusterResponse> stream, InterruptHooks interrupts, Path file,
            Optional<Passphrase> passphrase) throws IOException {
        BackUpClusterResponse first = stream.next(IDLE_TIMEOUT);
        if (first == null || !first.hasHeader()) {
            throw new IOException("the stream does not begin with a header");
        }
        BackupWriter writer =
                FileOperation.write(file, () -> BackupWriter.create(file, first.getHeader(), passphrase, random));
        try (InterruptHooks.Registration _ = interrupts.register(() -> FileOperation.close(writer))) {
            for (BackUpClusterResponse part = stream.next(IDLE_TIMEOUT); part != null; part =
                    stream.next(IDLE_TIMEOUT)) {
                BackUpClusterResponse next = part;
                FileOperation.write(file, () -> {
                    writer.write(next.getContent());
                    return next;
                });
            }
            return FileOperation.write(file, () -> {
                writer.commit();
                return first.getHeader();
            });
        } finally {
            FileOperation.close(writer);
        }
    }

    /** An operation on the local file, whose errors must not be mistaken for stream errors. */
    private interface FileOperation<T> {

        T run() throws IOException;

        static <T> T write(Path file, FileOperation<T> operation) {
            try {
                return operation.run();
            } catch (NoSuchFileException e) {
                throw new CommandException(ExitCode.FAILURE, file + " can't be written: its directory does not exist");
            } catch (IOException e) {
                throw new CommandException(ExitCode.FAILURE, file + " can't be written: " + e);
            }
        }

        static void close(BackupWriter writer) {
            try {
                writer.close();
            } catch (IOException e) {
                // At worst, a hidden .tmp file is left behind.
            }
        }
    }
}
