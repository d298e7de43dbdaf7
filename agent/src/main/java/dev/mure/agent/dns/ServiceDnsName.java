package dev.mure.agent.dns;

import dev.mure.v1.RouteTarget;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * One interpretation of a DNS name: as {@code db}, {@code tasks.db}, {@code db.1} or {@code db.1.ID}. The name
 * of a global service's task has a node's id in place of the slot.
 *
 * @param service a service name or alias, in lower case
 * @param taskId empty for any task of the slot
 */
record ServiceDnsName(Kind kind, String service, String slot, String taskId) {

    enum Kind {
        SERVICE, TASKS, SLOT
    }

    private static final String TASKS = "tasks.";
    private static final Pattern SLOT = Pattern.compile("(.+)\\.(\\d+)()");
    private static final Pattern TASK = Pattern.compile("(.+)\\.([^.]+)\\.([^.]+)");

    /** Returns all interpretations, the literal one first, because an alias may contain dots. */
    static List<ServiceDnsName> parse(String name) {
        List<ServiceDnsName> candidates = new ArrayList<>(List.of(new ServiceDnsName(Kind.SERVICE, name, "", "")));
        if (name.startsWith(TASKS)) {
            candidates.add(new ServiceDnsName(Kind.TASKS, name.substring(TASKS.length()), "", ""));
        }
        Stream.of(SLOT.matcher(name), TASK.matcher(name)).filter(Matcher::matches)
                .forEach(matcher -> candidates.add(
                        new ServiceDnsName(Kind.SLOT, matcher.group(1), matcher.group(2), matcher.group(3))));
        return candidates;
    }

    boolean matches(RouteTarget task) {
        return taskId.isEmpty()
                ? slot.equals(Integer.toString(task.getSlot()))
                : taskId.equalsIgnoreCase(task.getTaskId());
    }
}
