package dev.mure.compose;

/** Compose files can't be used. The message is one line: the file and line, what is wrong there, and what to do. */
public final class ComposeException extends RuntimeException {
    private static final long serialVersionUID = 1;

    ComposeException(String message) {
        super(Wording.oneLine(message));
    }
}
