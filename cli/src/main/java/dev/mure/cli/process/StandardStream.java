package dev.mure.cli.process;

import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Standard output or error that throws on write failures. The JDK's streams swallow them, so a command whose reader has
 * exited would run forever, and a command whose disk is full would appear to succeed.
 */
public final class StandardStream extends OutputStream {
    /** Link targets of file descriptors whose reader can go away. */
    private static final List<String> PIPE_LIKE_PREFIXES = List.of("pipe:", "socket:", "/dev/pts/", "/dev/tty");

    private final OutputStream file;
    private final Path descriptor;
    /** False for standard error, because its own write failures cannot be reported anywhere. */
    private final boolean throwsOnError;

    private StandardStream(OutputStream file, Path descriptor, boolean throwsOnError) {
        this.file = file;
        this.descriptor = descriptor;
        this.throwsOnError = throwsOnError;
    }

    /** Returns standard output. */
    public static PrintStream out() {
        return wrap(new FileOutputStream(FileDescriptor.out), Path.of("/proc/self/fd/1"), true, 8192);
    }

    /** Returns standard error. */
    public static PrintStream err() {
        return wrap(new FileOutputStream(FileDescriptor.err), Path.of("/proc/self/fd/2"), false, 512);
    }

    /**
     * @param descriptor the symbolic link that identifies what {@code file} writes to
     */
    static PrintStream wrap(OutputStream file, Path descriptor, boolean throwsOnError, int bufferSize) {
        return new PrintStream(
                new BufferedOutputStream(new StandardStream(file, descriptor, throwsOnError), bufferSize),
                false, StandardCharsets.UTF_8);
    }

    @Override
    public void write(int b) {
        write(new byte[]{(byte) b}, 0, 1);
    }

    /**
     * Writes all bytes.
     *
     * @throws BrokenPipeException if the reader has gone away
     * @throws CommandException if the write fails for another reason, such as a full disk
     */
    @Override
    public void write(byte[] bytes, int offset, int length) {
        try {
            file.write(bytes, offset, length);
        } catch (IOException e) {
            if (isPipeLike()) {
                throw new BrokenPipeException();
            }
            if (throwsOnError) {
                throw new CommandException(ExitCode.FAILURE, "the output can't be written: " + e.getMessage());
            }
        }
    }

    private boolean isPipeLike() {
        try {
            String target = Files.readSymbolicLink(descriptor).toString();
            return PIPE_LIKE_PREFIXES.stream().anyMatch(target::startsWith);
        } catch (IOException e) {
            // Without `/proc`, assume the more likely cause: a broken pipe.
            return true;
        }
    }
}
