package dev.mure.manager.operations;

import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.spec.SpecLimits;
import dev.mure.spec.SpecValidation;
import dev.mure.v1.Label;
import java.util.List;
import java.util.TreeMap;

/** A user's change to a set of labels. Removals are applied before additions. */
public record LabelChange(List<String> removed, List<Label> added) {

    /**
     * Returns the resulting labels, ordered by key.
     *
     * @param owner the labelled object, for messages
     * @throws RejectedException if a label is invalid, a label to remove is absent, or there would be too many labels
     */
    public List<Label> applyTo(String owner, List<Label> current) throws RejectedException {
        RequestChecks.requireValid(() -> SpecValidation.checkLabels("label-add", added));
        TreeMap<String, String> labels = new TreeMap<>();
        current.forEach(label -> labels.put(label.getKey(), label.getValue()));
        for (String key : removed) {
            RequestChecks.require(labels.containsKey(key),
                    "label-rm: " + owner + " has no label " + SpecValidation.quote(key));
            labels.remove(key);
        }
        added.forEach(label -> labels.put(label.getKey(), label.getValue()));
        RequestChecks.require(labels.size() <= SpecLimits.LABELS, "label-add: " + owner + " would have " + labels.size()
                + " labels: at most " + SpecLimits.LABELS);
        return labels.entrySet()
                .stream()
                .map(label -> Label.newBuilder().setKey(label.getKey()).setValue(label.getValue()).build())
                .toList();
    }
}
