package dev.mure.spec;

import java.util.ArrayList;
import java.util.List;

/**
 * Splits and joins the comma-separated fields of a flag's value. As with Docker's flags, a field that contains a comma
 * is quoted: {@code type=volume,"volume-opt=o=addr=10.0.0.1,rw",target=/data}.
 */
public final class CsvFields {

    private CsvFields() {}

    /** @throws IllegalArgumentException with what is missing, phrased to follow the word "expected" */
    public static List<String> split(String text) {
        List<String> fields = new ArrayList<>();
        StringBuilder field = new StringBuilder();
        boolean quoted = false;
        for (int i = 0; i < text.length(); i++) {
            char next = text.charAt(i);
            if (next == '"' && quoted && i + 1 < text.length() && text.charAt(i + 1) == '"') {
                field.append(next);
                i++;
            } else if (next == '"') {
                quoted = !quoted;
            } else if (next == ',' && !quoted) {
                fields.add(field.toString());
                field.setLength(0);
            } else {
                field.append(next);
            }
        }
        if (quoted) {
            throw new IllegalArgumentException("a closing quotation mark");
        }
        fields.add(field.toString());
        return fields;
    }

    /** Quotes a field if necessary. */
    public static String quote(String field) {
        return field.contains(",") || field.contains("\"") ? '"' + field.replace("\"", "\"\"") + '"' : field;
    }
}
