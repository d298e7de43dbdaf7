package dev.mure.manager.replication.encryption;

/** Thrown when the provided unlock key is not the one that the data keys are locked with. */
public final class WrongUnlockKeyException extends Exception {

    private static final long serialVersionUID = 1L;

    /** Uses Docker's message, plus a hint that Docker omits. */
    WrongUnlockKeyException() {
        super("swarm could not be unlocked: invalid key provided; a manager that was down when the key was rotated"
                + " needs the previous key");
    }
}
