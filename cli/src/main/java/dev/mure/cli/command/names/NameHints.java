package dev.mure.cli.command.names;

import dev.mure.cli.connect.ControlApiException;
import dev.mure.cli.connect.ControlClient;
import dev.mure.cli.process.CommandException;
import dev.mure.client.transport.Code;
import dev.mure.docker.text.NameSuggestion;
import java.util.List;

/**
 * Suggests names for a service or stack that was not found. The managers do not, because Docker's clients expect their
 * messages as they are.
 */
public final class NameHints {

    private static final int MAX_NAMES = 3;

    private NameHints() {}

    /**
     * Returns a suffix for the error; empty if there is no near name, or the argument is not the cause.
     *
     * @param kinds the kinds that the argument may name
     */
    public static String of(CommandException failure, ControlClient client, List<NameKind> kinds, String argument) {
        if (!(failure instanceof ControlApiException error) || error.code() != Code.NOT_FOUND) {
            return "";
        }
        // A slot, such as web.1, or a service with its replicas.
        String name = argument.split("[.=]", 2)[0];
        String rest = argument.substring(name.length());
        try {
            List<String> stacks = kinds.contains(NameKind.SERVICE) || kinds.contains(NameKind.STACK)
                    ? NameKind.STACK.list(client)
                    : List.of();
            List<String> services = kinds.contains(NameKind.SERVICE) ? NameKind.SERVICE.list(client) : List.of();
            if (services.contains(name) || (kinds.contains(NameKind.STACK) && stacks.contains(name))) {
                return "";
            }
            if (stacks.contains(name)) {
                List<String> members = services.stream().filter(service -> service.startsWith(name + '_')).toList();
                return members.isEmpty()
                        ? ""
                        : " (" + name + " is a stack: did you mean " + choices(members, rest) + "?)";
            }
            List<String> near = services.stream()
                    .filter(service -> stacks.stream().anyMatch(stack -> service.equals(stack + '_' + name))).toList();
            String nearest = NameSuggestion.of(name, kinds.contains(NameKind.SERVICE) ? services : stacks);
            if (near.isEmpty() && nearest != null) {
                near = List.of(nearest);
            }
            return near.isEmpty() ? "" : " (did you mean " + choices(near, rest) + "?)";
        } catch (CommandException e) {
            return ""; // The original error matters more.
        }
    }

    private static String choices(List<String> names, String suffix) {
        List<String> shown = names.stream().sorted().limit(MAX_NAMES).map(name -> "'" + name + suffix + "'").toList();
        return String.join(" or ", shown) + (names.size() > MAX_NAMES ? " or another" : "");
    }
}
