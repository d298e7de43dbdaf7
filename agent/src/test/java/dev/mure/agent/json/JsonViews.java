package dev.mure.agent.json;

import com.google.gson.JsonParser;

/** Creates views for tests. */
public final class JsonViews {

    private JsonViews() {}

    /** Returns a strict view. Strings may be in single quotes. */
    public static JsonView of(String json) {
        return JsonView.strict(JsonParser.parseString(json));
    }
}
