package dev.mure.docker;

import dev.mure.v1.Label;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Docker's stack label, which alone determines the stack that an object belongs to, regardless of how the object was
 * created.
 */
public final class StackLabel {

    public static final String KEY = "com.docker.stack.namespace";
    /** Compose files repeat the image in this label. */
    public static final String IMAGE_KEY = "com.docker.stack.image";

    private StackLabel() {}

    public static Optional<String> stackOf(Collection<Label> labels) {
        return labels.stream().filter(label -> label.getKey().equals(KEY)).map(Label::getValue).findFirst();
    }

    public static boolean belongsTo(Collection<Label> labels, String stack) {
        return stackOf(labels).filter(stack::equals).isPresent();
    }

    /** Returns the labels, sorted by key, with the stack label added or replaced. */
    public static List<Label> withStack(Collection<Label> labels, String stack) {
        return Stream.concat(labels.stream().filter(label -> !label.getKey().equals(KEY)),
                Stream.of(Label.newBuilder().setKey(KEY).setValue(stack).build()))
                .sorted(Comparator.comparing(Label::getKey))
                .toList();
    }
}
