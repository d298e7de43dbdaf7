package dev.mure.features;

/** Numbers for what builds know: each level holds what the one before does. A release that adds something raises it by one. */
public final class FeatureLevel {

    /** Of the first released builds, which don't say what they know. */
    public static final int FIRST = 1;

    /** Of this build. */
    public static final int OWN = 10;

    private FeatureLevel() {}

    /**
     * What somebody knows.
     *
     * @param said by itself; 0 if it said nothing
     */
    public static int of(int said) {
        return Math.max(FIRST, said);
    }
}
