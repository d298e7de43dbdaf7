package dev.mure.node.template;

import com.google.gson.stream.JsonWriter;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Serializes trees of objects, maps, lists, strings, numbers, durations (as nanoseconds, like Go), booleans and null to
 * JSON.
 */
public final class JsonTreeWriter {
    private JsonTreeWriter() {}

    /** A part of a tree that is JSON already. It is written as it is, without indentation. */
    public record Serialized(String json) {

        public static Serialized of(@Nullable Object value) {
            return new Serialized(compact(value));
        }
    }

    /** Returns the JSON on a single line. */
    public static String compact(@Nullable Object value) {
        return toJson(value, "");
    }

    /** Returns the JSON indented by four spaces, as in {@code inspect} output. */
    public static String indented(@Nullable Object value) {
        return toJson(value, "    ");
    }

    private static String toJson(@Nullable Object value, String indent) {
        StringWriter text = new StringWriter();
        try (JsonWriter writer = new JsonWriter(text)) {
            writer.setIndent(indent);
            write(writer, value);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return text.toString();
    }

    private static void write(JsonWriter writer, @Nullable Object value) throws IOException {
        switch (value) {
            case null -> writer.nullValue();
            case String text -> writer.value(text);
            case Number number -> writer.value(number);
            case Boolean bool -> writer.value(bool.booleanValue());
            case Serialized(String json) -> writer.jsonValue(json);
            case Duration duration -> writer.value(duration.toNanos());
            case TemplateObject document when document.isAbsent() -> writer.nullValue();
            case TemplateObject document -> write(writer, document.jsonFields());
            case List<?> list -> {
                writer.beginArray();
                for (Object element : list) {
                    write(writer, element);
                }
                writer.endArray();
            }
            case Map<?, ?> map -> {
                writer.beginObject();
                for (Map.Entry<?, ?> entry : map.entrySet()) {
                    writer.name(String.valueOf(entry.getKey()));
                    write(writer, entry.getValue());
                }
                writer.endObject();
            }
            default -> throw new IllegalArgumentException(
                    "value: " + value.getClass() + " (expected: a part of a JSON tree)");
        }
    }
}
