package dev.mure.cli.command.manual;

import com.google.gson.stream.JsonWriter;
import dev.mure.cli.command.stack.ExtensionTable;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.List;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Renders the JSON Schema of {@code x-mure}. It describes a whole compose file but constrains nothing else, so that an
 * editor can apply it together with Compose's own schema.
 */
final class ExtensionSchema {
    static final String FILE = "x-mure.schema.json";

    private final JsonWriter json;

    private ExtensionSchema(JsonWriter json) {
        this.json = json;
    }

    static String of(List<ExtensionTable> tables) {
        StringWriter text = new StringWriter();
        try (JsonWriter json = new JsonWriter(text)) {
            json.setIndent("  ");
            json.beginObject().name("$schema").value("http://json-schema.org/draft-07/schema#");
            json.name("title").value("Mure's keys in a compose file");
            json.name("properties").beginObject();
            for (ExtensionTable table : tables) {
                json.name(table.section()).beginObject().name("additionalProperties").beginObject();
                json.name("properties").beginObject().name("x-mure");
                new ExtensionSchema(json).writeSection(table);
                json.endObject().endObject().endObject();
            }
            json.endObject().endObject();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return text + "\n";
    }

    private void writeSection(ExtensionTable table) throws IOException {
        json.beginObject().name("description").value("The flags of 'mure " + table.command() + "' as keys.");
        writeTypes("object", "null");
        json.name("additionalProperties").value(false).name("properties").beginObject();
        for (OptionSpec option : table.options()) {
            writeKey(table, option);
        }
        for (String key : table.nestedKeys()) {
            if (!table.fields().containsKey("--" + key)) {
                // The YAML language server accepts such a key without offering it.
                json.name(key).beginObject().name("doNotSuggest").value(true).endObject();
            }
        }
        json.endObject().endObject();
    }

    /** Every key takes a string, because its value may be a variable, and null, which counts as absent. */
    private void writeKey(ExtensionTable table, OptionSpec option) throws IOException {
        String key = ExtensionTable.keyOf(option.longestName());
        String label = FlagDescription.of(option).label();
        String help = table.helpOfKey(String.join(" ", option.description()));
        json.name(key).beginObject().name("description").value(label.isEmpty() ? help : label + ": " + help);
        if (label.isEmpty() && ExtensionTable.takesList(option)) {
            writeTypes("boolean", "string", "array", "null");
        } else if (label.isEmpty()) {
            writeTypes("boolean", "string", "null");
        } else if (ExtensionTable.takesList(option)) {
            writeTypes("string", "number", "array", "null");
            json.name("items").beginObject();
            writeTypes("string", "number", "null");
            json.endObject();
        } else if (table.nestedKeys().contains(key)) {
            writeTypes("string", "number", "object", "null");
        } else {
            writeTypes("string", "number", "null");
        }
        json.endObject();
    }

    private void writeTypes(String... types) throws IOException {
        json.name("type").jsonValue("[\"" + String.join("\", \"", types) + "\"]");
    }
}
