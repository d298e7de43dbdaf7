package dev.mure.cli.command.service.flags;

import dev.mure.cli.command.Flags;
import dev.mure.cli.command.ListFlags;
import dev.mure.cli.process.CliEnvironment;
import dev.mure.docker.text.HostText;
import java.util.ArrayList;
import java.util.List;

/** Applies flag changes to the extra lines of {@code /etc/hosts}. */
final class HostEdits implements ListFlags.Rule<String> {

    /** Returns the changed lines. A host name may have several addresses. */
    @Override
    public List<String> change(List<String> hosts, List<String> removed, List<String> added, String removeFlag,
            String addFlag, CliEnvironment environment) {
        List<String> result = new ArrayList<>(hosts);
        for (String host : removed) {
            result.removeIf(line -> matches(line, host));
        }
        for (String host : added) {
            String line = Flags.parse(addFlag, host, HostText::parse);
            if (!result.contains(line)) {
                result.add(line);
            }
        }
        return result;
    }

    @Override
    public boolean matchesAny(List<String> hosts, String removed, String removeFlag) {
        return hosts.stream().anyMatch(line -> matches(line, removed));
    }

    @Override
    public List<String> names(List<String> hosts) {
        return hosts.stream().map(HostText::format).toList();
    }

    /** True if the argument is the entry in the form in which it is added, or its host name alone. */
    private static boolean matches(String line, String host) {
        return HostText.format(line).equals(host) || line.substring(line.indexOf(' ') + 1).equals(host);
    }
}
