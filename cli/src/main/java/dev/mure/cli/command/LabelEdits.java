package dev.mure.cli.command;

import dev.mure.cli.process.CliEnvironment;
import dev.mure.v1.Label;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Applies label additions and removals. The result is sorted by key and has no duplicate keys, as the schema requires.
 */
public final class LabelEdits {
    /** The rule for label flags. */
    public static final ListFlags.Rule<Label> RULE = new ListFlags.Rule<>() {
        @Override
        public List<Label> change(List<Label> list, List<String> removed, List<String> added, String removeFlag,
                String addFlag, CliEnvironment environment) {
            return LabelEdits.change(list, removed, added, addFlag);
        }

        @Override
        public boolean matchesAny(List<Label> list, String removed, String removeFlag) {
            return keys(list).contains(removed);
        }

        @Override
        public List<String> names(List<Label> list) {
            return keys(list);
        }
    };

    private LabelEdits() {}

    /** Returns the keys, in order. */
    public static List<String> keys(List<Label> labels) {
        List<String> keys = new ArrayList<>();
        for (Label label : labels) {
            keys.add(label.getKey());
        }
        return keys;
    }

    /**
     * Returns the labels after the edits. Removals are applied first, so that one command can remove and add the same
     * key.
     *
     * @param removed the keys to remove
     * @param added {@code KEY=VALUE}, or {@code KEY} for an empty value
     * @param addFlag the flag name for error messages
     */
    public static List<Label> change(List<Label> labels, List<String> removed, List<String> added, String addFlag) {
        Map<String, String> byKey = new TreeMap<>();
        for (Label label : labels) {
            byKey.put(label.getKey(), label.getValue());
        }
        for (String key : removed) {
            byKey.remove(key);
        }
        for (String label : added) {
            int equals = label.indexOf('=');
            String key = equals < 0 ? label : label.substring(0, equals);
            if (key.isEmpty()) {
                throw Flags.invalid(addFlag, label, "KEY=VALUE");
            }
            byKey.put(key, equals < 0 ? "" : label.substring(equals + 1));
        }
        List<Label> result = new ArrayList<>();
        for (Map.Entry<String, String> entry : byKey.entrySet()) {
            result.add(Label.newBuilder().setKey(entry.getKey()).setValue(entry.getValue()).build());
        }
        return result;
    }
}
