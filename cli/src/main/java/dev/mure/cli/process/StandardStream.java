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
 * What a command prints to. The JDK's own streams pass over what can't be written: a command without a reader would go on for ever, and one
 * whose disk is full would seem to have done its work.
 */
public final class StandardStream extends OutputStream {
    /** What a descriptor leads to when there is somebody behind it who can go. */
    private static final List<String> READERS = List.of("pipe:", "socket:", "/dev/pts/", "/dev/tty");

    private final OutputStream file;
    private final Path descriptor;
    /** Where errors are told there is no place to tell of its own. */
    private final boolean mayFail;

    private StandardStream(OutputStream file, Path descriptor, boolean mayFail) {
        this.file = file;
        this.descriptor = descriptor;
        this.mayFail = mayFail;
    }

    /** Standard output. */
    public static PrintStream out() {
        return to(new FileOutputStream(FileDescriptor.out), Path.of("/proc/self/fd/1"), true, 8192);
    }

    /** Standard error. */
    public static PrintStream err() {
        return to(new FileOutputStream(FileDescriptor.err), Path.of("/proc/self/fd/2"), false, 512);
    }

    /** @param descriptor a link to what is behind the file */
    static PrintStream to(OutputStream file, Path descriptor, boolean mayFail, int bufferSize) {
        return new PrintStream(new BufferedOutputStream(new StandardStream(file, descriptor, mayFail), bufferSize),
                false, StandardCharsets.UTF_8);
    }

    @Override
    public void write(int b) {
        write(new byte[]{(byte) b}, 0, 1);
    }

    /**
     * Writes all of it.
     *
     * @throws BrokenPipeException when nobody reads it
     * @throws CommandException when there is no room for it, say
     */
    @Override
    public void write(byte[] bytes, int offset, int length) {
        try {
            file.write(bytes, offset, length);
        } catch (IOException e) {
            if (leadsToReader()) {
                throw new BrokenPipeException();
            }
            if (mayFail) {
                throw new CommandException(ExitCode.FAILURE, "the output can't be written: " + e.getMessage());
            }
        }
    }

    private boolean leadsToReader() {
        try {
            String target = Files.readSymbolicLink(descriptor).toString();
            return READERS.stream().anyMatch(target::startsWith);
        } catch (IOException e) {
            // Without `/proc` it is the likelier thing.
            return true;
        }
    }
}
