package dev.mure.cli.command.ui;

import com.google.gson.stream.JsonWriter;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;

/** Builds the few small JSON objects that the UI server produces itself. */
final class UiJson {

    /** Writes the members of an object. */
    interface Members {
        void writeTo(JsonWriter json) throws IOException;
    }

    private UiJson() {}

    static byte[] of(Members members) throws IOException {
        StringWriter text = new StringWriter();
        try (JsonWriter json = new JsonWriter(text)) {
            members.writeTo(json.beginObject());
            json.endObject();
        }
        return text.toString().getBytes(StandardCharsets.UTF_8);
    }
}
