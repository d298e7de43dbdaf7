package dev.mure.cli.command.image;

import dev.mure.cli.process.CliEnvironment;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.process.InterruptHooks;
import dev.mure.node.CommandResult;
import dev.mure.node.UserLocale;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.ProcessBuilder.Redirect;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Runs the user's own {@code docker} program, so that its contexts, builders and logins apply. No timeout applies,
 * because a build may take any time and the user can interrupt it.
 */
final class LocalDocker {
    private static final int MAX_ERROR_BYTES = 4096;
    /** Unlike /tmp, this directory is rarely held in memory. */
    private static final String LARGE_TEMPORARY_FILES = "/var/tmp";

    private final CliEnvironment environment;
    private final Path program;

    private LocalDocker(CliEnvironment environment, Path program) {
        this.environment = environment;
        this.program = program;
    }

    static LocalDocker find(CliEnvironment environment) {
        return LocalPrograms.find(environment, "docker").map(file -> new LocalDocker(environment, file))
                .orElseThrow(() -> failure("docker is not in the PATH: install it on this host, where images are"
                        + " built and read"));
    }

    /**
     * Runs a build. Docker's progress and errors go to this process's standard error.
     *
     * @return true if it succeeded
     */
    boolean build(List<String> arguments, Map<String, String> variables, String input) {
        ProcessBuilder command = command(arguments).redirectError(Redirect.INHERIT);
        command.environment().putAll(variables);
        // Bake would otherwise reject the paths that the compose file names outside the working directory.
        command.environment().putIfAbsent("BUILDX_BAKE_ENTITLEMENTS_FS", "0");
        // Attestations are not sent to the cluster, so they need not be created.
        command.environment().putIfAbsent("BUILDX_NO_DEFAULT_ATTESTATIONS", "1");
        try {
            Process process = UserLocale.start(command);
            try (InterruptHooks.Registration _ = environment.interrupts().register(process::destroy)) {
                writeInput(process, input);
                // The legacy builder reports its progress on standard output.
                copyToStandardError(process);
                return process.onExit().join().exitValue() == 0;
            } finally {
                process.destroy();
            }
        } catch (IOException e) {
            throw failure("cannot run " + program + ": " + e.getMessage());
        }
    }

    /** Runs a short command, and returns its output; empty if it failed. */
    Optional<String> output(List<String> arguments) {
        try {
            CommandResult result = CommandResult.run(command(arguments));
            return result.exitCode() == 0 ? Optional.of(result.output()) : Optional.empty();
        } catch (IOException e) {
            throw failure("cannot run " + program + ": " + e.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw failure("interrupted while running " + program);
        }
    }

    private static void writeInput(Process process, String text) {
        try (OutputStream input = process.getOutputStream()) {
            input.write(text.getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            // Docker has exited early, and has printed the reason.
        }
    }

    private void copyToStandardError(Process process) throws IOException {
        byte[] buffer = new byte[8192];
        for (int count = process.getInputStream().read(buffer); count >= 0; count =
                process.getInputStream().read(buffer)) {
            environment.err().write(buffer, 0, count);
            environment.err().flush();
        }
    }

    /** Saves an image to a temporary file without a name, which therefore disappears however this process ends. */
    ImageArchive save(String image) throws IOException {
        Path directory = temporaryDirectory();
        Path file = createTemporaryFile(directory);
        FileChannel channel = FileChannel.open(file, StandardOpenOption.READ);
        try {
            Process process;
            try {
                process = UserLocale.start(command(List.of("save", "--", image)).redirectOutput(file.toFile()));
            } finally {
                Files.delete(file);
            }
            awaitSave(process, image, directory);
            return new ImageArchive(channel);
        } catch (IOException | RuntimeException e) {
            channel.close();
            throw e;
        }
    }

    private void awaitSave(Process process, String image, Path directory) throws IOException {
        try (InterruptHooks.Registration _ = environment.interrupts().register(process::destroy)) {
            process.getOutputStream().close();
            String errors = new String(process.getErrorStream().readNBytes(MAX_ERROR_BYTES), StandardCharsets.UTF_8);
            process.getErrorStream().transferTo(OutputStream.nullOutputStream());
            if (process.onExit().join().exitValue() != 0) {
                throw failure(describeSaveFailure(image, errors.strip(), directory));
            }
        } finally {
            process.destroy();
        }
    }

    private static String describeSaveFailure(String image, String errors, Path directory) {
        String text = errors.toLowerCase(Locale.ROOT);
        if (text.contains("no such image") || text.contains("reference does not exist")) {
            return "docker has no image " + image + " on this host: build or pull it first";
        }
        if (text.contains("/dev/stdout") && text.contains("no space left")) {
            return image + " does not fit into " + directory + ": set TMPDIR to a directory with more free space";
        }
        return "docker cannot save " + image + ": " + errors.lines().findFirst().orElse("it printed no reason");
    }

    private Path temporaryDirectory() {
        String configured = environment.variable("TMPDIR");
        String fallback = Files.isWritable(Path.of(LARGE_TEMPORARY_FILES)) ? LARGE_TEMPORARY_FILES : "/tmp";
        return Path.of(configured != null ? configured : fallback);
    }

    private static Path createTemporaryFile(Path directory) {
        try {
            return Files.createTempFile(directory, "mure-image-", ".tar");
        } catch (IOException e) {
            throw failure("cannot create a temporary file in " + directory + ": set TMPDIR to a writable directory");
        }
    }

    private ProcessBuilder command(List<String> arguments) {
        ProcessBuilder command =
                new ProcessBuilder(Stream.concat(Stream.of(program.toString()), arguments.stream()).toList());
        command.environment().putAll(environment.variables());
        return command;
    }

    private static CommandException failure(String message) {
        return new CommandException(ExitCode.FAILURE, message);
    }
}
