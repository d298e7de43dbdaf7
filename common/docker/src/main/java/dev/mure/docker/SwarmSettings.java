package dev.mure.docker;

import static dev.mure.docker.GoType.LABELS;
import static dev.mure.docker.GoType.UNSIGNED;
import static dev.mure.docker.GoType.always;
import static dev.mure.docker.GoType.pointer;
import static dev.mure.docker.GoType.struct;
import static dev.mure.docker.GoType.value;

import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import dev.mure.node.template.TemplateObject;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The settings of a swarm that have no effect in Mure. They are returned as they were sent, so that tools find their work done. */
public final class SwarmSettings {

    /** Without {@code CAConfig}, which may hold a private key. */
    private static final GoType TYPE = struct(
            always("Labels", LABELS),
            always("Raft", struct(value("SnapshotInterval", UNSIGNED), pointer("KeepOldSnapshots", UNSIGNED),
                    value("LogEntriesForSlowFollowers", UNSIGNED), value("ElectionTick", UNSIGNED),
                    value("HeartbeatTick", UNSIGNED))),
            always("Dispatcher", struct(value("HeartbeatPeriod", UNSIGNED))));

    private SwarmSettings() {}

    /** Returns the text to store for a swarm's spec. */
    public static String of(JsonObject spec) throws InvalidFieldException {
        return TYPE.normalize(spec, "").toString();
    }

    /** Puts stored settings into a swarm's spec, whose own values remain where none was sent. */
    public static TemplateObject into(TemplateObject spec, String stored) {
        JsonObject settings = parse(stored);
        for (String part : settings.keySet()) {
            Map<String, @Nullable Object> values = JsonValues.tree(settings.getAsJsonObject(part));
            values.forEach(spec.object(part)::put);
        }
        return spec;
    }

    private static JsonObject parse(String stored) {
        try {
            return TYPE.normalize(JsonParser.parseString(stored), "").getAsJsonObject();
        } catch (JsonParseException | InvalidFieldException e) {
            // Written by a newer build: the swarm stays readable without them.
            return new JsonObject();
        }
    }
}
