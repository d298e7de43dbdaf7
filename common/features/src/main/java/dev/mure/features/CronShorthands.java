package dev.mure.features;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Rewrites the notations of cron and Kubernetes that the cron library rejects: macros, {@code ?}, and steps beyond the
 * largest value of their field. Schedules are stored as written, so one with such a notation needs a newer manager.
 */
public final class CronShorthands {

    private record Field(int min, int max) {}

    private static final List<Field> FIELDS =
            List.of(new Field(0, 59), new Field(0, 23), new Field(1, 31), new Field(1, 12), new Field(0, 7));
    private static final Map<String, String> MACROS = Map.of(
            "@hourly", "0 * * * *",
            "@daily", "0 0 * * *",
            "@midnight", "0 0 * * *",
            "@weekly", "0 0 * * 0",
            "@monthly", "0 0 1 * *",
            "@yearly", "0 0 1 1 *",
            "@annually", "0 0 1 1 *");
    private static final Pattern STEP =
            Pattern.compile("(?<start>\\*|\\w+)(?:-(?:(?<end>[0-9]{1,9})|[a-zA-Z]+))?/(?<step>[0-9]{1,9})");

    private CronShorthands() {}

    /** Returns the equivalent expression without shorthands. Malformed parts stay, for the parser to reject. */
    public static String expand(String expression) {
        List<String> fields = fields(expression);
        if (fields.size() != FIELDS.size()) {
            return MACROS.getOrDefault(expression.strip(), expression);
        }
        List<String> expanded = new ArrayList<>();
        for (int i = 0; i < fields.size(); i++) {
            List<String> items = new ArrayList<>();
            for (String item : fields.get(i).split(",", -1)) {
                items.add(withoutLongStep(item.replace('?', '*'), FIELDS.get(i)));
            }
            expanded.add(String.join(",", items));
        }
        return expanded.equals(fields) ? expression : String.join(" ", expanded);
    }

    /** Returns the first item whose step is longer than its whole field, such as 90 minutes. */
    public static Optional<String> findOverlongStep(String expression) {
        List<String> fields = fields(expression.replace('?', '*'));
        for (int i = 0; i < Math.min(fields.size(), FIELDS.size()); i++) {
            int size = FIELDS.get(i).max - FIELDS.get(i).min + 1;
            for (String item : fields.get(i).split(",", -1)) {
                Matcher stepped = STEP.matcher(item);
                if (stepped.matches() && Integer.parseInt(stepped.group("step")) > size) {
                    return Optional.of(item);
                }
            }
        }
        return Optional.empty();
    }

    private static List<String> fields(String expression) {
        return List.of(expression.strip().split(" +", -1));
    }

    /** A step never carries over into the next field, so a long one selects only the start of its range. */
    private static String withoutLongStep(String item, Field field) {
        Matcher stepped = STEP.matcher(item);
        if (!stepped.matches() || Integer.parseInt(stepped.group("step")) <= field.max) {
            return item;
        }
        String start = stepped.group("start");
        String end = stepped.group("end");
        if (end != null && Integer.parseInt(end) > field.max) {
            return item;
        }
        return start.equals("*") ? Integer.toString(field.min) : start;
    }
}
