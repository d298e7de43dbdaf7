package dev.mure.docker;

import dev.mure.v1.Label;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Keys with values: a list in the schema, an object in JSON. */
final class LabelJson {
    private LabelJson() {}

    static Map<String, Object> map(List<Label> labels) {
        Map<String, Object> map = new LinkedHashMap<>();
        for (Label label : labels) {
            map.put(label.getKey(), label.getValue());
        }
        return map;
    }
}
