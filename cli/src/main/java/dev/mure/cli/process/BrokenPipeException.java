package dev.mure.cli.process;

/**
 * Thrown when the reader of the command's output has closed the pipe, as with {@code | head -1}. The command has done
 * its work.
 */
public final class BrokenPipeException extends RuntimeException {

    public BrokenPipeException() {
        super("the output pipe was closed", null, false, false);
    }
}
