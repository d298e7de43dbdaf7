package dev.mure.docker;

import dev.mure.v1.Label;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Converts labels from the schema's list to a map for a JSON object. */
final class LabelJson {
    private LabelJson() {}

    static Map<String, Object> toMap(List<Label> labels) {
        Map<String, Object> map = new LinkedHashMap<>();
        for (Label label : labels) {
            map.put(label.getKey(), label.getValue());
        }
        return map;
    }
}
