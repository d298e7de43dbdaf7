package dev.mure.docker.text;

import java.util.Collection;
import org.jspecify.annotations.Nullable;

/** Finds the closest match for a mistyped name. */
public final class NameSuggestion {
    private static final int MAX_DISTANCE = 2;

    private NameSuggestion() {}

    public static @Nullable String of(String typed, Collection<String> names) {
        String nearest = null;
        int minDistance = MAX_DISTANCE + 1;
        for (String name : names) {
            int distance = Math.abs(typed.length() - name.length()) < minDistance ? distance(typed, name) : minDistance;
            if (distance < minDistance && distance < name.length()) {
                minDistance = distance;
                nearest = name;
            }
        }
        return nearest;
    }

    /** Returns the Levenshtein distance. */
    private static int distance(String left, String right) {
        int[] previous = new int[right.length() + 1];
        for (int j = 0; j <= right.length(); j++) {
            previous[j] = j;
        }
        for (int i = 1; i <= left.length(); i++) {
            int[] current = new int[right.length() + 1];
            current[0] = i;
            for (int j = 1; j <= right.length(); j++) {
                int replaced = previous[j - 1] + (left.charAt(i - 1) == right.charAt(j - 1) ? 0 : 1);
                current[j] = Math.min(replaced, Math.min(previous[j], current[j - 1]) + 1);
            }
            previous = current;
        }
        return previous[right.length()];
    }
}
