package dev.mure.manager.api.docker;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.protobuf.Message;
import com.google.protobuf.Timestamp;
import dev.mure.docker.JsonObjectReader;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.ResponseBudget.Reservation;
import dev.mure.manager.api.common.Statuses;
import dev.mure.node.Deadline;
import dev.mure.v1.OutcomeUnknown;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.io.StringReader;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A request from a Docker client.
 *
 * @param path the path segments, without the version
 * @param registryLogin the {@code X-Registry-Auth} header; empty if absent
 * @param role the kind of caller, on which the content of responses depends
 * @param control a channel to the Control API that calls as this client
 * @param reservation the request's share of the memory for responses
 * @param pollState the polling state of the client's connection
 */
public record DockerRequest(String method, List<String> path, Map<String, String> query, String registryLogin,
        String body,
        Caller.Kind role, Channel control, Reservation reservation, PollState pollState) {

    /**
     * Maximum time to retry while the managers elect a leader, because a client that follows an update exits on the
     * first error.
     */
    private static final Duration RETRY_TIMEOUT = Duration.ofMinutes(1);
    private static final Duration RETRY_DELAY = Duration.ofMillis(200);
    /** Matches Unix timestamps up to the year 5138. */
    private static final Pattern UNIX_TIME = Pattern.compile("(\\d{1,11})(?:\\.(\\d{1,9}))?");
    private static final Set<String> FALSE_VALUES = Set.of("", "0", "no", "false", "none");

    /** Returns the object id or name in a path such as {@code /services/ID/update}. */
    String id() {
        return path.get(1);
    }

    /** Parses a boolean query parameter; every value outside {@link #FALSE_VALUES} is true. */
    boolean isTrue(String parameter) {
        return !FALSE_VALUES.contains(query.getOrDefault(parameter, "").toLowerCase(Locale.ROOT));
    }

    /** Returns the object version that the client read before this update. */
    long version(String kind) throws DockerApiException {
        String version = query.getOrDefault("version", "");
        try {
            return Long.parseUnsignedLong(version);
        } catch (NumberFormatException e) {
            throw new DockerApiException(400, "invalid " + kind + " version '" + version + "': expected a number");
        }
    }

    /** Parses a query parameter as a Unix timestamp; empty if the parameter is absent. */
    Optional<Timestamp> time(String parameter) throws DockerApiException {
        String text = query.getOrDefault(parameter, "");
        if (text.isEmpty()) {
            return Optional.empty();
        }
        Matcher time = UNIX_TIME.matcher(text);
        if (!time.matches()) {
            throw new DockerApiException(400,
                    "invalid " + parameter + " '" + text + "': expected a time in seconds since 1970");
        }
        String decimals = Objects.requireNonNullElse(time.group(2), "");
        return Optional.of(Timestamp.newBuilder()
                .setSeconds(Long.parseLong(time.group(1)))
                .setNanos(Integer.parseInt((decimals + "000000000").substring(0, 9)))
                .build());
    }

    ListFilters filters(String... allowedKeys) throws DockerApiException {
        return ListFilters.parse(query.getOrDefault("filters", ""), Set.of(allowedKeys));
    }

    /** Parses the body as a JSON object. */
    JsonObjectReader fields() throws DockerApiException {
        return new JsonObjectReader(parseObject(body, "request body"));
    }

    static JsonObject parseObject(String text, String source) throws DockerApiException {
        if (text.isBlank()) {
            throw new DockerApiException(400, "invalid JSON: got EOF while reading " + source);
        }
        try {
            JsonReader reader = new JsonReader(new StringReader(text));
            reader.setStrictness(Strictness.STRICT);
            JsonElement json = JsonParser.parseReader(reader);
            if (json instanceof JsonObject object && reader.peek() == JsonToken.END_DOCUMENT) {
                return object;
            }
        } catch (JsonParseException | IOException e) {
            // Replaced below, because the library's message is specific to Java.
        }
        throw new DockerApiException(400, "invalid JSON: the " + source + " must be one object");
    }

    /**
     * Calls the Control API. Retries during a leader election, or when the response was lost with a leader; the request
     * id makes the retry idempotent. The response is charged to the reservation.
     */
    <Q, R extends Message> R call(MethodDescriptor<Q, R> rpc, Q request) throws DockerApiException {
        Deadline deadline = Deadline.after(RETRY_TIMEOUT);
        long chargedBefore = reservation.charged();
        while (true) {
            try {
                R response = ClientCalls.blockingUnaryCall(control, rpc, CallOptions.DEFAULT, request);
                // A list has charged for its elements already.
                reservation.charge(chargedBefore + response.getSerializedSize() - reservation.charged());
                return response;
            } catch (StatusRuntimeException e) {
                if (!isRetryable(e) || deadline.isExpired()) {
                    throw DockerApiException.of(e.getStatus());
                }
            }
            pause();
        }
    }

    /** Returns a list of the Control API, which is read page by page. */
    <Q extends Message, R extends Message> DockerList<Q, R> list(MethodDescriptor<Q, R> rpc, Q query) {
        return new DockerList<>(this, rpc, query);
    }

    /** Sleeps briefly before a retry or the next poll. */
    static void pause() throws DockerApiException {
        try {
            Thread.sleep(RETRY_DELAY);
        } catch (InterruptedException e) {
            throw DockerApiException.of(Statuses.interrupted().getStatus());
        }
    }

    private static boolean isRetryable(StatusRuntimeException e) {
        return e.getStatus().getCode() == Status.Code.UNAVAILABLE
                || Statuses.detailTypes(Statuses.trailers(e)).contains(OutcomeUnknown.getDescriptor().getFullName());
    }
}
