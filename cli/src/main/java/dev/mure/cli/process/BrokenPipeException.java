package dev.mure.cli.process;

/** Nobody reads what the command prints any more, as behind {@code | head -1}. It has done its work. */
public final class BrokenPipeException extends RuntimeException {

    public BrokenPipeException() {
        super("nobody reads the output any more", null, false, false);
    }
}
