package dev.mure.spec;

import dev.mure.v1.Label;
import dev.mure.v1.Node;
import java.util.List;
import java.util.Optional;

/** A node label or engine label, as referenced by constraints and placement preferences. */
public record LabelKey(boolean ofEngine, String name) {

    private static final String NODE = "node.labels.";
    private static final String ENGINE = "engine.labels.";

    /** Parses {@code node.labels.NAME} or {@code engine.labels.NAME}. The prefix is case-insensitive. */
    public static Optional<LabelKey> parse(String text) {
        return after(NODE, text).map(name -> new LabelKey(false, name))
                .or(() -> after(ENGINE, text).map(name -> new LabelKey(true, name)));
    }

    private static Optional<String> after(String prefix, String text) {
        return text.length() > prefix.length() && text.regionMatches(true, 0, prefix, 0, prefix.length())
                ? Optional.of(text.substring(prefix.length()))
                : Optional.empty();
    }

    public Optional<String> valueOn(Node node) {
        List<Label> labels = ofEngine ? node.getDescription().getEngineLabelsList() : node.getLabelsList();
        return labels.stream().filter(label -> label.getKey().equals(name)).map(Label::getValue).findFirst();
    }
}
