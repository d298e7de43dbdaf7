package dev.mure.spec.domain;

import dev.mure.v1.Share;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;

/** Parses the shares of requests that the stages of an update get: {@code 10%,50%}. */
public final class RequestShareText {

    public static final String EXPECTED = "percentages from 1% to 99%, such as 10%,50%";

    private static final Pattern PERCENTAGE = Pattern.compile("[1-9][0-9]?%");

    private RequestShareText() {}

    /**
     * Parses one or more shares, whose order is left to validation.
     *
     * @throws IllegalArgumentException with {@link #EXPECTED} as its message
     */
    public static List<Share> parse(String text) {
        return Arrays.stream(text.split(",", -1)).map(String::strip).map(RequestShareText::parsePercentage).toList();
    }

    private static Share parsePercentage(String text) {
        if (!PERCENTAGE.matcher(text).matches()) {
            throw new IllegalArgumentException(EXPECTED);
        }
        return Share.newBuilder().setPercent(Integer.parseInt(text.substring(0, text.length() - 1))).build();
    }
}
