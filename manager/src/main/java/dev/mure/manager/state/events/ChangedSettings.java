package dev.mure.manager.state.events;

import dev.mure.manager.state.spec.StoredSpec;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.SettingNames;
import dev.mure.spec.SpecDifference;
import dev.mure.v1.Difference;
import dev.mure.v1.Node;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Names the settings that an update has changed. It gives no values, because read-only operators get events too. */
final class ChangedSettings {

    /** The state retains 10,000 events. */
    private static final int MAX_CHARS = 300;

    private ChangedSettings() {}

    static Stream<String> ofService(ClusterState before, Service old, ClusterState after, Service current) {
        Revision from = before.currentRevision(old).orElseGet(Revision::getDefaultInstance);
        Revision to = after.currentRevision(current).orElseGet(Revision::getDefaultInstance);
        return SpecDifference.of(StoredSpec.version(old, from), StoredSpec.version(current, to)).stream()
                .map(Difference::getSetting)
                // That counter also changes with a rollback or a job's run, so the caller decides.
                .filter(setting -> !setting.equals(SettingNames.RESTART));
    }

    /** A node's labels have the same flags as a service's. */
    static Stream<String> ofNode(Node old, Node current) {
        return SpecDifference.of(ServiceSpec.newBuilder().addAllLabels(old.getLabelsList()).build(),
                ServiceSpec.newBuilder().addAllLabels(current.getLabelsList()).build()).stream()
                .map(Difference::getSetting);
    }

    /** Lists those of the settings for which the event has no old and new value. */
    static void addTo(Map<String, String> attributes, Stream<String> settings) {
        List<String> all = settings.filter(setting -> !attributes.containsKey(setting + ".new")).distinct().toList();
        List<String> listed = new ArrayList<>();
        int room = MAX_CHARS;
        for (String setting : all) {
            if (setting.length() <= room) {
                listed.add(setting);
                room -= setting.length() + 1;
            }
        }
        if (!listed.isEmpty()) {
            attributes.put("changed", String.join(",", listed));
        }
        if (listed.size() < all.size()) {
            attributes.put("changed.omitted", Integer.toString(all.size() - listed.size()));
        }
    }
}
