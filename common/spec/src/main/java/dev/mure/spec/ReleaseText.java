package dev.mure.spec;

import dev.mure.v1.GitCommit;
import dev.mure.v1.Release;
import dev.mure.v1.ReleaseChange;
import java.util.Optional;
import java.util.StringJoiner;

/** Formats a release for people: {@code 3f2a9c1b7d4e git:a1b2c3d "Fix the checkout"}. */
public final class ReleaseText {

    private static final int DIGEST_LENGTH = 12;
    private static final int COMMIT_LENGTH = 7;

    private ReleaseText() {}

    public static String shortDigest(String digest) {
        return prefix(digest.substring(digest.indexOf(':') + 1), DIGEST_LENGTH);
    }

    /** Abbreviates a commit as {@code git describe --always --dirty} does; empty if there is no commit. */
    public static String shortCommit(GitCommit commit) {
        return prefix(commit.getId(), COMMIT_LENGTH) + (commit.getDirty() ? "-dirty" : "");
    }

    /** Returns the known parts of a release; empty if there are none. */
    public static String format(Release release) {
        StringJoiner text = new StringJoiner(" ");
        if (!release.getDigest().isEmpty()) {
            text.add(shortDigest(release.getDigest()));
        }
        if (release.hasCommit()) {
            text.add("git:" + shortCommit(release.getCommit()));
        }
        if (!release.getMessage().isEmpty()) {
            text.add('"' + release.getMessage() + '"');
        }
        return text.toString();
    }

    /** Returns the name of an image, followed by its release if that is {@linkplain #isNamed named}. */
    public static String withImage(String image, Release release) {
        return isNamed(release) ? image + " " + format(release) : image;
    }

    /** Formats the change of a plan; empty if neither release has more to show than the name of its image. */
    public static Optional<String> format(ReleaseChange change) {
        if (!isNamed(change.getBefore()) && !isNamed(change.getAfter())) {
            return Optional.empty();
        }
        String before = format(change.getBefore());
        String after = format(change.getAfter());
        if (before.isEmpty() || before.equals(after)) {
            return Optional.of(after);
        }
        return Optional.of(before + " -> " + (after.isEmpty() ? "(none)" : after));
    }

    /** True if the release has a message, or a pushed image, whose builds usually share one name. */
    public static boolean isNamed(Release release) {
        return release.getPushed() || !release.getMessage().isEmpty();
    }

    private static String prefix(String text, int length) {
        return text.substring(0, Math.min(length, text.length()));
    }
}
