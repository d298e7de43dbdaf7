package dev.mure.agent.runtime.docker.engine;

import java.util.Comparator;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A version of the engine's API, such as {@code 1.41}. */
public record ApiVersion(int major, int minor) {

    /** The newest version that this agent supports. */
    public static final ApiVersion MAX_SUPPORTED = new ApiVersion(1, 50);

    private static final Pattern PATTERN = Pattern.compile("(\\d{1,4})\\.(\\d{1,4})");
    private static final Comparator<ApiVersion> ORDER =
            Comparator.comparingInt(ApiVersion::major).thenComparingInt(ApiVersion::minor);

    /** Returns the newest version that both sides support; empty if the engine reports no valid version. */
    public static Optional<ApiVersion> negotiate(String engineVersion) {
        Matcher matcher = PATTERN.matcher(engineVersion.strip());
        return matcher.matches()
                ? Optional.of(new ApiVersion(Integer.parseInt(matcher.group(1)), Integer.parseInt(matcher.group(2))))
                        .map(reported -> ORDER.compare(reported, MAX_SUPPORTED) < 0 ? reported : MAX_SUPPORTED)
                : Optional.empty();
    }

    /** True if this version is the given one or newer. */
    public boolean isAtLeast(ApiVersion minimum) {
        return ORDER.compare(this, minimum) >= 0;
    }

    @Override
    public String toString() {
        return major + "." + minor;
    }
}
