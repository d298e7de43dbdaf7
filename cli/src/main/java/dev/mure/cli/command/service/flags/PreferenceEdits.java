package dev.mure.cli.command.service.flags;

import dev.mure.cli.command.Flags;
import dev.mure.cli.command.ListFlags;
import dev.mure.cli.process.CliEnvironment;
import dev.mure.v1.PlacementPreference;
import dev.mure.v1.SpreadOver;
import java.util.ArrayList;
import java.util.List;

/**
 * Applies flag changes to placement preferences, such as {@code spread=node.labels.zone}. Their order is significant.
 */
public final class PreferenceEdits implements ListFlags.Rule<PlacementPreference> {
    private static final String SPREAD = "spread=";

    @Override
    public List<PlacementPreference> change(List<PlacementPreference> preferences, List<String> removed,
            List<String> added, String removeFlag, String addFlag, CliEnvironment environment) {
        List<PlacementPreference> result = new ArrayList<>(preferences);
        removed.forEach(text -> result.removeIf(preference -> format(preference).equals(text)));
        for (String text : added) {
            if (!text.startsWith(SPREAD) || text.length() == SPREAD.length()) {
                throw Flags.invalid(addFlag, text, "spread=node.labels.LABEL");
            }
            PlacementPreference preference = PlacementPreference.newBuilder()
                    .setSpread(SpreadOver.newBuilder().setSpreadDescriptor(text.substring(SPREAD.length())))
                    .build();
            if (!result.contains(preference)) {
                result.add(preference);
            }
        }
        return result;
    }

    @Override
    public boolean matchesAny(List<PlacementPreference> preferences, String removed, String removeFlag) {
        return names(preferences).contains(removed);
    }

    @Override
    public List<String> names(List<PlacementPreference> preferences) {
        return preferences.stream().map(PreferenceEdits::format).toList();
    }

    private static String format(PlacementPreference preference) {
        return SPREAD + preference.getSpread().getSpreadDescriptor();
    }
}
