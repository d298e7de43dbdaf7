package dev.mure.manager.replication.encryption;

/** The data keys are locked with another key than the one that was given. */
public final class WrongUnlockKeyException extends Exception {

    private static final long serialVersionUID = 1L;

    /** In Docker's words, with what Docker leaves out. */
    WrongUnlockKeyException() {
        super("swarm could not be unlocked: invalid key provided; a manager that did not run when the key was rotated needs the one"
                + " before");
    }
}
