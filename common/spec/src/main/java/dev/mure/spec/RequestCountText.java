package dev.mure.spec;

/** Formats failed requests for a verdict's summary, and for the CLI, which adds them to a summary that lacks them. */
public final class RequestCountText {

    private RequestCountText() {}

    /** Returns, for example, {@code 2 of 40 requests}. */
    public static String of(long errors, long requests) {
        return errors + " of " + requests + (requests == 1 ? " request" : " requests");
    }
}
