package dev.mure.cli.command.plan;

import dev.mure.v1.MountClass;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.function.Predicate;

/** Describes the classes of a service's mounts. */
public final class MountClassText {

    private MountClassText() {}

    /**
     * Returns the text for each class that has mounts, by the name of the class.
     *
     * @param exclusive all that an older manager tells
     */
    public static SequencedMap<String, String> describe(List<String> exclusive, List<MountClass> classes) {
        SequencedMap<String, String> lines = new LinkedHashMap<>();
        List<String> unknown = targets(classes, found -> found.getReason() == MountClass.Reason.UNKNOWN_IMAGE);
        List<String> certain = exclusive.stream().filter(target -> !unknown.contains(target)).toList();
        List<String> parts = new ArrayList<>();
        if (!certain.isEmpty()) {
            parts.add(String.join(", ", certain) + " (one writer at a time, so tasks are replaced stop-first)");
        }
        if (!unknown.isEmpty()) {
            parts.add(String.join(", ", unknown) + " (until the image's configuration is known)");
        }
        lines.put("Exclusive", String.join("; ", parts));
        lines.put("Shared", String.join(", ", targets(classes, found -> found.getKind() == MountClass.Kind.SHARED)));
        lines.put("Scratch", String.join(", ", targets(classes, found -> found.getKind() == MountClass.Kind.SCRATCH)));
        lines.values().removeIf(String::isEmpty);
        return lines;
    }

    private static List<String> targets(List<MountClass> classes, Predicate<MountClass> filter) {
        return classes.stream().filter(filter).map(MountClass::getTarget).toList();
    }
}
