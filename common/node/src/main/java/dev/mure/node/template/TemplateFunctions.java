package dev.mure.node.template;

import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The template functions: Go's built-in functions and those that Docker adds. */
final class TemplateFunctions {
    private static final List<String> NAMES = List.of("and", "eq", "ge", "gt", "index", "join", "json", "le", "len",
            "lower", "lt", "ne", "not", "or", "pad", "print", "printf", "println", "split", "title", "truncate",
            "upper");

    private TemplateFunctions() {}

    /**
     * Rejects an unknown function name.
     *
     * @param customFunctions the names of functions that are specific to this template
     */
    static void requireKnown(String name, Set<String> customFunctions) {
        if (!NAMES.contains(name) && !customFunctions.contains(name)) {
            throw new IllegalArgumentException("unknown function '" + name + "' (there are: "
                    + Stream.concat(NAMES.stream(), customFunctions.stream()).distinct().sorted()
                            .collect(Collectors.joining(", "))
                    + ")");
        }
    }

    /** Calls a function and returns its result. */
    static @Nullable Object apply(String function, List<@Nullable Object> arguments) {
        return switch (function) {
            // The caller short-circuits; if no earlier argument decides, the last one is the result.
            case "and", "or" -> argument(function, arguments, arguments.size() - 1);
            case "not" -> !TemplateValues.isTrue(argument(function, arguments, 0));
            case "eq" -> isAnyEqual(function, arguments);
            case "ne" -> !isAnyEqual(function, arguments);
            case "lt" -> compare(function, arguments) < 0;
            case "le" -> compare(function, arguments) <= 0;
            case "gt" -> compare(function, arguments) > 0;
            case "ge" -> compare(function, arguments) >= 0;
            case "index" -> index(arguments);
            case "len" -> length(argument(function, arguments, 0));
            case "json" -> JsonTreeWriter.compact(argument(function, arguments, 0));
            case "lower" -> stringArgument(function, arguments, 0).toLowerCase(Locale.ROOT);
            case "upper" -> stringArgument(function, arguments, 0).toUpperCase(Locale.ROOT);
            case "title" -> capitalize(stringArgument(function, arguments, 0));
            case "print" -> print(arguments, "");
            case "println" -> print(arguments, " ") + "\n";
            case "printf" ->
                    Printf.print(stringArgument(function, arguments, 0), arguments.subList(1, arguments.size()));
            case "split" -> split(stringArgument(function, arguments, 0), stringArgument(function, arguments, 1));
            case "join" -> join(argument(function, arguments, 0), stringArgument(function, arguments, 1));
            case "truncate" -> {
                String text = stringArgument(function, arguments, 0);
                yield text.substring(0, Math.min(text.length(), intArgument(function, arguments, 1)));
            }
            case "pad" -> {
                String text = stringArgument(function, arguments, 0);
                yield text.isEmpty()
                        ? text
                        : " ".repeat(intArgument(function, arguments, 1)) + text
                                + " ".repeat(intArgument(function, arguments, 2));
            }
            default -> throw new IllegalArgumentException("unknown function '" + function + "'");
        };
    }

    private static @Nullable Object argument(String function, List<@Nullable Object> arguments, int position) {
        if (position < 0 || position >= arguments.size()) {
            throw new IllegalArgumentException("'" + function + "' needs more arguments");
        }
        return arguments.get(position);
    }

    private static String stringArgument(String function, List<@Nullable Object> arguments, int position) {
        return TemplateValues.format(argument(function, arguments, position));
    }

    private static int intArgument(String function, List<@Nullable Object> arguments, int position) {
        if (argument(function, arguments, position) instanceof Long number && number >= 0 && number <= 1000) {
            return number.intValue();
        }
        throw new IllegalArgumentException("'" + function + "' needs a number from 0 to 1000");
    }

    /** True if the first argument equals any of the others. A missing value equals nothing. */
    private static boolean isAnyEqual(String function, List<@Nullable Object> arguments) {
        Object first = argument(function, arguments, 0);
        argument(function, arguments, 1);
        for (Object other : arguments.subList(1, arguments.size())) {
            if (first != null && other != null && (first instanceof Boolean bool
                    ? bool.equals(other)
                    : compare(function, first, other) == 0)) {
                return true;
            }
        }
        return false;
    }

    private static int compare(String function, List<@Nullable Object> arguments) {
        return compare(function, argument(function, arguments, 0), argument(function, arguments, 1));
    }

    private static int compare(String function, @Nullable Object left, @Nullable Object right) {
        if (left instanceof String leftText && right instanceof String rightText) {
            return leftText.compareTo(rightText);
        }
        BigDecimal leftNumber = TemplateValues.toNumber(left);
        BigDecimal rightNumber = TemplateValues.toNumber(right);
        if (leftNumber == null || rightNumber == null) {
            throw new IllegalArgumentException(
                    "'" + function + "' can't compare " + TemplateValues.format(left) + " with "
                            + TemplateValues.format(right));
        }
        return leftNumber.compareTo(rightNumber);
    }

    private static @Nullable Object index(List<@Nullable Object> arguments) {
        Object current = argument("index", arguments, 0);
        for (Object key : arguments.subList(1, arguments.size())) {
            current = switch (current) {
                case Map<?, ?> map -> map.containsKey(key) ? map.get(key) : "";
                case List<?> list when key instanceof Long at -> {
                    if (at < 0 || at >= list.size()) {
                        throw new IllegalArgumentException("'index' " + at + " is not in a list of " + list.size());
                    }
                    yield list.get(at.intValue());
                }
                case null, default -> throw new IllegalArgumentException(
                        "'index' finds no " + TemplateValues.format(key) + " in " + TemplateValues.format(current));
            };
        }
        return current;
    }

    private static Long length(@Nullable Object value) {
        return switch (value) {
            case null -> 0L;
            case String text -> (long) text.getBytes(StandardCharsets.UTF_8).length;
            case List<?> list -> (long) list.size();
            case Map<?, ?> map -> (long) map.size();
            default -> throw new IllegalArgumentException("'len' of " + TemplateValues.format(value));
        };
    }

    private static String print(List<@Nullable Object> arguments, String separator) {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < arguments.size(); i++) {
            text.append(i == 0 ? "" : separator).append(TemplateValues.format(arguments.get(i)));
        }
        return text.toString();
    }

    private static String capitalize(String text) {
        return text.isEmpty() ? text : Character.toUpperCase(text.charAt(0)) + text.substring(1);
    }

    private static List<String> split(String text, String separator) {
        List<String> parts = new ArrayList<>();
        int from = 0;
        for (int at = separator.isEmpty() ? -1 : text.indexOf(separator); at >= 0; at = text.indexOf(separator, from)) {
            parts.add(text.substring(from, at));
            from = at + separator.length();
        }
        parts.add(text.substring(from));
        return parts;
    }

    private static String join(@Nullable Object list, String separator) {
        return list instanceof List<?> elements ? print(new ArrayList<>(elements), separator) : "";
    }
}
