package dev.mure.cli.command.service.flags;

import dev.mure.cli.command.Flags;
import dev.mure.cli.command.ListFlags;
import dev.mure.cli.process.CliEnvironment;
import dev.mure.v1.Ulimit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Applies flag changes to ulimits, such as {@code nofile=1024:2048}. The result is sorted by name, with each name once.
 */
final class UlimitEdits implements ListFlags.Rule<Ulimit> {
    private static final Pattern ULIMIT = Pattern.compile("([a-z]+)=(-1|\\d{1,18})(?::(-1|\\d{1,18}))?");

    @Override
    public List<Ulimit> change(List<Ulimit> limits, List<String> removed, List<String> added, String removeFlag,
            String addFlag, CliEnvironment environment) {
        Map<String, Ulimit> byName = new TreeMap<>();
        limits.forEach(limit -> byName.put(limit.getName(), limit));
        removed.forEach(byName::remove);
        for (String text : added) {
            Ulimit limit = parse(addFlag, text);
            byName.put(limit.getName(), limit);
        }
        return new ArrayList<>(byName.values());
    }

    @Override
    public boolean matchesAny(List<Ulimit> limits, String removed, String removeFlag) {
        return names(limits).contains(removed);
    }

    @Override
    public List<String> names(List<Ulimit> limits) {
        return limits.stream().map(Ulimit::getName).toList();
    }

    private static Ulimit parse(String flag, String text) {
        Matcher matcher = ULIMIT.matcher(text);
        if (!matcher.matches()) {
            throw Flags.invalid(flag, text, "NAME=SOFT[:HARD], for example nofile=1024:2048, or -1 for no limit");
        }
        long soft = Long.parseLong(matcher.group(2));
        return Ulimit.newBuilder()
                .setName(matcher.group(1))
                .setSoft(soft)
                .setHard(matcher.group(3) == null ? soft : Long.parseLong(matcher.group(3)))
                .build();
    }
}
