package dev.mure.node;

/**
 * Halts the process when one of its threads dies of an {@link Error}, for example because a class cannot be loaded
 * after its jar was replaced. Otherwise the process would silently continue without that thread; halting lets its
 * supervisor restart it.
 */
public final class FatalErrors {

    /** {@code EX_SOFTWARE} from {@code sysexits.h}: an internal software error. */
    static final int EXIT_CODE = 70;

    private FatalErrors() {}

    /** Installs the default handler for uncaught exceptions. */
    public static void install() {
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> {
            try { // Do not use a logger, because it may be the class that failed to load.
                System.err.println("Thread " + thread.getName() + " failed:");
                failure.printStackTrace();
            } finally {
                if (failure instanceof Error) {
                    Runtime.getRuntime().halt(EXIT_CODE);
                }
            }
        });
    }
}
