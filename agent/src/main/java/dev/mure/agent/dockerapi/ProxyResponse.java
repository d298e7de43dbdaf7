package dev.mure.agent.dockerapi;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpStatusClass;

/** A complete response of Docker's API. */
record ProxyResponse(HttpResponseStatus status, HttpHeaders headers, String body) {

    static ProxyResponse json(HttpResponseStatus status, JsonElement body) {
        return new ProxyResponse(status, new DefaultHttpHeaders().set("Content-Type", "application/json"), body + "\n");
    }

    /** Builds an error response in Docker's format. */
    static ProxyResponse error(HttpResponseStatus status, String message) {
        JsonObject error = new JsonObject();
        error.addProperty("message", message);
        return json(status, error);
    }

    boolean isSuccess() {
        return status.codeClass() == HttpStatusClass.SUCCESS;
    }

    boolean isNotFound() {
        return status.equals(HttpResponseStatus.NOT_FOUND);
    }

    /** @throws ApiException with this response, unless it is a success */
    ProxyResponse orThrow() throws ApiException {
        if (!isSuccess()) {
            throw new ApiException(this);
        }
        return this;
    }

    JsonElement json() {
        return JsonParser.parseString(body);
    }

    /** Returns the message of an error response. */
    String message() {
        return JsonFields.parseObject(body).map(error -> JsonFields.string(error, "message"))
                .filter(message -> !message.isEmpty())
                .orElseGet(() -> (status + " " + body).strip());
    }

    ProxyResponse withBody(String newBody) {
        return new ProxyResponse(status, headers, newBody);
    }

    ProxyResponse withJson(JsonElement newBody) {
        return withBody(newBody + "\n");
    }
}
