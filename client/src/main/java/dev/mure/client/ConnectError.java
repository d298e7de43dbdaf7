package dev.mure.client;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.stream.Stream;

/** Errors of the Connect protocol as gRPC's, details included. */
final class ConnectError {

    private ConnectError() {}

    static StatusRuntimeException ofUnary(byte[] body) throws IOException {
        return status(json(body));
    }

    /** Throws the error that the last message of a stream has, if any. */
    static void requireNoneAtEnd(byte[] message) throws IOException {
        if (json(message).get("error") instanceof JsonObject error) {
            throw status(error);
        }
    }

    private static JsonObject json(byte[] bytes) throws IOException {
        try {
            return JsonParser.parseString(new String(bytes, StandardCharsets.UTF_8)).getAsJsonObject();
        } catch (JsonParseException | IllegalStateException e) {
            throw new IOException("what answers is no manager", e);
        }
    }

    private static StatusRuntimeException status(JsonObject error) {
        com.google.rpc.Status.Builder status = com.google.rpc.Status.newBuilder()
                .setCode(code(text(error, "code")).value())
                .setMessage(text(error, "message"));
        if (error.get("details") instanceof JsonArray details) {
            for (JsonElement detail : details) {
                status.addDetailsBuilder()
                        .setTypeUrl("type.googleapis.com/" + text(detail, "type"))
                        .setValue(ByteString.copyFrom(Base64.getDecoder().decode(text(detail, "value"))));
            }
        }
        return StatusProto.toStatusRuntimeException(status.build());
    }

    private static Status.Code code(String word) {
        String name = word.equals("canceled") ? "cancelled" : word;
        return Stream.of(Status.Code.values()).filter(code -> code.name().equalsIgnoreCase(name)).findAny()
                .orElse(Status.Code.UNKNOWN);
    }

    private static String text(JsonElement parent, String name) {
        return parent instanceof JsonObject object && object.get(name) instanceof JsonPrimitive value
                ? value.getAsString()
                : "";
    }
}
