package dev.mure.agent.runtime.docker.engine;

import java.util.Comparator;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A version of the engine's API, such as {@code 1.41}. */
public record ApiVersion(int major, int minor) {

    /** The newest version that this agent supports. */
    public static final ApiVersion OURS = new ApiVersion(1, 50);

    private static final Pattern TEXT = Pattern.compile("(\\d{1,4})\\.(\\d{1,4})");
    private static final Comparator<ApiVersion> ORDER =
            Comparator.comparingInt(ApiVersion::major).thenComparingInt(ApiVersion::minor);

    /** Returns the newest version that both sides support; empty if the engine reports no valid version. */
    public static Optional<ApiVersion> common(String engines) {
        Matcher text = TEXT.matcher(engines.strip());
        return text.matches()
                ? Optional.of(new ApiVersion(Integer.parseInt(text.group(1)), Integer.parseInt(text.group(2))))
                        .map(theirs -> ORDER.compare(theirs, OURS) < 0 ? theirs : OURS)
                : Optional.empty();
    }

    /** True if this version is the given one or newer. */
    public boolean has(ApiVersion since) {
        return ORDER.compare(this, since) >= 0;
    }

    @Override
    public String toString() {
        return major + "." + minor;
    }
}
