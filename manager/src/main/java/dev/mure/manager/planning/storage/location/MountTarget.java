package dev.mure.manager.planning.storage.location;

import dev.mure.v1.ImageDetails;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** What the target of a mount says about its data. */
record MountTarget(DataClaim.HostPath path) {

    private static final Pattern NON_LETTERS = Pattern.compile("[^a-z]+");
    private static final Set<String> SCRATCH_NAMES = Set.of("log", "logs", "cache", "tmp");

    static MountTarget of(String target) {
        return new MountTarget(DataClaim.HostPath.of(target));
    }

    boolean isScratch() {
        return !isBelowVarLib()
                && (SCRATCH_NAMES.contains(name()) || startsWith("var", "log") || startsWith("var", "cache"));
    }

    /** Wider than {@link #isScratch}, as in {@code /tmp/kafka-logs}. */
    boolean hasScratchWord() {
        return words(path.describe()).anyMatch(SCRATCH_NAMES::contains);
    }

    /** True where databases keep their files, and hardly anything is meant to be shared. */
    boolean isDatabaseDirectory() {
        return isBelowVarLib() || path.segments().equals(List.of("data", "db"));
    }

    boolean isBelowVarLib() {
        return startsWith("var", "lib") && path.segments().size() > 2;
    }

    boolean isNamedForData() {
        return words(name()).anyMatch(word -> word.endsWith("data"));
    }

    boolean overlapsVolumeOf(ImageDetails image) {
        return image.getVolumesList().stream().map(DataClaim.HostPath::of).anyMatch(path::overlaps);
    }

    private String name() {
        return path.segments().isEmpty() ? "" : path.segments().getLast().toLowerCase(Locale.ROOT);
    }

    private boolean startsWith(String first, String second) {
        return path.segments().size() >= 2 && path.segments().subList(0, 2).equals(List.of(first, second));
    }

    private static Stream<String> words(String text) {
        return NON_LETTERS.splitAsStream(text.toLowerCase(Locale.ROOT));
    }
}
