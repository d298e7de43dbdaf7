package dev.mure.docker.text;

import dev.mure.v1.Share;
import java.util.List;

/**
 * Parses and formats a number of slots: an absolute count such as {@code 3}, or a percentage of the service's size such
 * as {@code 25%}.
 */
public final class ShareText {
    /** Description of the accepted format, for error messages. */
    public static final String EXPECTED = "a whole number or a percentage such as 25%";

    private static final int MAX_PERCENT = 100;

    private ShareText() {}

    /**
     * Parses a non-negative count, or a percentage from 0% to 100%.
     *
     * @throws IllegalArgumentException if the string is neither
     */
    public static Share parse(String text) {
        boolean percent = text.endsWith("%");
        String digits = percent ? text.substring(0, text.length() - 1) : text;
        if (digits.isEmpty() || digits.charAt(0) == '+' || digits.charAt(0) == '-') {
            throw new IllegalArgumentException("not a number");
        }
        int value = Integer.parseInt(digits);
        if (!percent) {
            return Share.newBuilder().setCount(value).build();
        }
        if (value > MAX_PERCENT) {
            throw new IllegalArgumentException("more than 100%");
        }
        return Share.newBuilder().setPercent(value).build();
    }

    /** True if the share is zero for any service size. */
    public static boolean isZero(Share share) {
        return share.getCount() == 0 && share.getPercent() == 0;
    }

    /** Formats a share as {@link #parse} accepts it; {@code 0} if it is not set. */
    public static String format(Share share) {
        return share.getKindCase() == Share.KindCase.PERCENT
                ? share.getPercent() + "%"
                : Integer.toString(share.getCount());
    }

    /** Formats shares as a comma-separated list. */
    public static String format(List<Share> shares) {
        StringBuilder text = new StringBuilder();
        for (Share share : shares) {
            text.append(text.isEmpty() ? "" : ",").append(format(share));
        }
        return text.toString();
    }
}
