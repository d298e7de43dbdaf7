package dev.mure.docker.swarm;

import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.mure.docker.InvalidFieldException;
import dev.mure.docker.JsonObjectReader;
import dev.mure.v1.CreateFileRequest;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/** Parses the response bodies of a Docker engine. */
public final class SwarmResponses {

    /** Converts a JSON object to a value. */
    public interface Reader<T> {
        T read(JsonObjectReader json) throws InvalidFieldException;
    }

    private SwarmResponses() {}

    public static <T> T parseObject(String body, Reader<T> reader) throws InvalidFieldException {
        return reader.read(parseAsField("answer", body).object("answer"));
    }

    public static <T> List<T> parseList(String body, Reader<T> reader) throws InvalidFieldException {
        List<T> values = new ArrayList<>();
        for (JsonObjectReader element : parseAsField("answer", body).objects("answer")) {
            values.add(reader.read(element));
        }
        return values;
    }

    /** Parses JSON and wraps it in an object with a single field, so that errors refer to it by that field's name. */
    static JsonObjectReader parseAsField(String name, String text) throws InvalidFieldException {
        try {
            JsonObject json = new JsonObject();
            json.add(name, JsonParser.parseString(text));
            return new JsonObjectReader(json);
        } catch (JsonParseException e) {
            throw new InvalidFieldException(name, "JSON");
        }
    }

    /** Reads a config, or a secret without its content. */
    public static CreateFileRequest readFile(JsonObjectReader json) throws InvalidFieldException {
        JsonObjectReader spec = json.object("Spec");
        try {
            return CreateFileRequest.newBuilder()
                    .setName(spec.string("Name"))
                    .addAllLabels(spec.labels("Labels"))
                    .setData(ByteString.copyFrom(Base64.getDecoder().decode(spec.string("Data"))))
                    .setTemplateDriver(spec.object("Templating").string("Name"))
                    .build();
        } catch (IllegalArgumentException e) {
            throw new InvalidFieldException("Data", "Base64");
        }
    }
}
