package dev.mure.manager.api.common;

import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.spec.SpecLimits;
import dev.mure.spec.SpecValidation;
import dev.mure.v1.Label;
import java.util.List;
import java.util.TreeMap;

/** Labels as a user changes them: what is to go goes first, then the others are added. */
public record LabelChange(List<String> removed, List<Label> added) {

    /**
     * What they are afterwards, ordered by key.
     *
     * @param owner whose they are, for messages
     * @throws RejectedException if one is none, one that is to go is not there, or there are too many
     */
    public List<Label> applyTo(String owner, List<Label> present) throws RejectedException {
        RequestChecks.requireValid(() -> SpecValidation.checkLabels("label-add", added));
        TreeMap<String, String> labels = new TreeMap<>();
        present.forEach(label -> labels.put(label.getKey(), label.getValue()));
        for (String key : removed) {
            RequestChecks.require(labels.containsKey(key),
                    "label-rm: " + owner + " has no label " + SpecValidation.quoted(key));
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
