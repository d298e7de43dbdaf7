package dev.mure.client.transport;

import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import java.io.IOException;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** An error response to a Connect call, as opposed to a failure of the connection. */
public final class RpcException extends IOException {

    /**
     * An error detail.
     *
     * @param type full name of the protobuf message
     * @param value the message in Base64
     */
    public record Detail(String type, String value) {}

    private final int httpStatus;
    private final Code code;
    private final List<Detail> details;
    private final boolean fromManager;

    private RpcException(int httpStatus, Code code, String message, List<Detail> details, boolean fromManager) {
        super(message);
        this.httpStatus = httpStatus;
        this.code = code;
        this.details = List.copyOf(details);
        this.fromManager = fromManager;
    }

    /** Decodes a response that has an error status or an unexpected content type. */
    public static RpcException ofResponse(HttpTarget target, String method, int status, String body) {
        RpcException error = null;
        if (status != 200) {
            try (JsonReader json = new JsonReader(new StringReader(body))) {
                error = readError(json, status);
            } catch (IOException | IllegalStateException | NumberFormatException e) {
                // Not a Connect error; reported below.
            }
        }
        return error != null
                ? error
                : new RpcException(status, Code.ofHttpStatus(status), target + " responded to " + method
                        + " with HTTP status " + status + ", but not as a Mure manager does", List.of(), false);
    }

    /** Decodes the end-of-stream message. Returns null if the stream completed successfully. */
    static @Nullable RpcException ofEndOfStream(String message) throws IOException {
        if (message.isEmpty() || message.equals("{}")) {
            return null;
        }
        try (JsonReader json = new JsonReader(new StringReader(message))) {
            json.beginObject();
            while (json.hasNext()) {
                if (json.nextName().equals("error") && json.peek() == JsonToken.BEGIN_OBJECT) {
                    return readError(json, 200);
                }
                json.skipValue();
            }
            return null;
        } catch (IOException | IllegalStateException | NumberFormatException e) {
            throw new IOException("malformed end-of-stream message", e);
        }
    }

    /** Reads token by token, because a tree or a binding would cost start-up time. */
    private static @Nullable RpcException readError(JsonReader json, int status) throws IOException {
        String code = null;
        String message = "";
        List<Detail> details = new ArrayList<>();
        json.beginObject();
        while (json.hasNext()) {
            String name = json.nextName();
            JsonToken token = json.peek();
            if (name.equals("code") && token == JsonToken.STRING) {
                code = json.nextString();
            } else if (name.equals("message") && token == JsonToken.STRING) {
                message = json.nextString();
            } else if (name.equals("details") && token == JsonToken.BEGIN_ARRAY) {
                json.beginArray();
                while (json.hasNext()) {
                    details.add(readDetail(json));
                }
                json.endArray();
            } else {
                json.skipValue();
            }
        }
        json.endObject();
        if (code == null && status != 200) {
            return null;
        }
        return new RpcException(status, code == null ? Code.UNKNOWN : Code.of(code), message, details, true);
    }

    private static Detail readDetail(JsonReader json) throws IOException {
        String type = "";
        String value = "";
        json.beginObject();
        while (json.hasNext()) {
            String name = json.nextName();
            boolean isString = json.peek() == JsonToken.STRING;
            if (isString && name.equals("type")) {
                type = json.nextString();
            } else if (isString && name.equals("value")) {
                value = json.nextString();
            } else {
                json.skipValue();
            }
        }
        json.endObject();
        return new Detail(type, value);
    }

    @Override
    public String getMessage() {
        return String.valueOf(super.getMessage());
    }

    public int httpStatus() {
        return httpStatus;
    }

    public Code code() {
        return code;
    }

    public List<Detail> details() {
        return details;
    }

    /** False if the response was not a Connect error; the code is then derived from the HTTP status. */
    public boolean isFromManager() {
        return fromManager;
    }
}
