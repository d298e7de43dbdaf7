package dev.mure.spec.placement;

import dev.mure.v1.Label;
import dev.mure.v1.Node;
import java.util.List;
import java.util.Optional;

/** A node label or engine label, as referenced by constraints and placement preferences. */
public record LabelKey(boolean isEngineLabel, String name) {

    private static final String NODE_PREFIX = "node.labels.";
    private static final String ENGINE_PREFIX = "engine.labels.";

    /** Parses {@code node.labels.NAME} or {@code engine.labels.NAME}. The prefix is case-insensitive. */
    public static Optional<LabelKey> parse(String text) {
        return stripPrefix(NODE_PREFIX, text).map(name -> new LabelKey(false, name))
                .or(() -> stripPrefix(ENGINE_PREFIX, text).map(name -> new LabelKey(true, name)));
    }

    private static Optional<String> stripPrefix(String prefix, String text) {
        return text.length() > prefix.length() && text.regionMatches(true, 0, prefix, 0, prefix.length())
                ? Optional.of(text.substring(prefix.length()))
                : Optional.empty();
    }

    public Optional<String> valueOn(Node node) {
        List<Label> labels = isEngineLabel ? node.getDescription().getEngineLabelsList() : node.getLabelsList();
        return labels.stream().filter(label -> label.getKey().equals(name)).map(Label::getValue).findFirst();
    }
}
