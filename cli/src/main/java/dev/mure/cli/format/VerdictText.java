package dev.mure.cli.format;

import dev.mure.v1.TrafficVerdict;

/** Formats the verdict on a new revision's responses. */
public final class VerdictText {

    private VerdictText() {}

    /** Returns one line, such as {@code too many errors: revision 5 got 10 % of the requests and gave 8 of 9 errors}. */
    public static String of(TrafficVerdict verdict) {
        String outcome = switch (verdict.getOutcome()) {
            case PASSED -> "passed: ";
            case ERRORS -> "too many errors: ";
            case SLOW -> "too slow: ";
            // The summary says so itself.
            case NOT_JUDGED, OUTCOME_UNSPECIFIED, UNRECOGNIZED -> "";
        };
        return outcome + verdict.getSummary();
    }
}
