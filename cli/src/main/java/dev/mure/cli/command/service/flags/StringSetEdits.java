package dev.mure.cli.command.service.flags;

import dev.mure.cli.command.ListFlags;
import dev.mure.cli.process.CliEnvironment;
import java.util.ArrayList;
import java.util.List;

/** Applies flag changes to a list of strings without duplicates. */
final class StringSetEdits implements ListFlags.Rule<String> {

    @Override
    public List<String> change(List<String> list, List<String> removed, List<String> added, String removeFlag,
            String addFlag, CliEnvironment environment) {
        List<String> result = new ArrayList<>(list);
        result.removeAll(removed);
        for (String text : added) {
            if (!result.contains(text)) {
                result.add(text);
            }
        }
        return result;
    }

    @Override
    public boolean matchesAny(List<String> list, String removed, String removeFlag) {
        return list.contains(removed);
    }

    @Override
    public List<String> names(List<String> list) {
        return list;
    }
}
