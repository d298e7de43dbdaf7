package dev.mure.manager.api.docker;

import dev.mure.docker.EventDocument;
import dev.mure.manager.state.events.HookFailures;
import dev.mure.manager.state.events.PlannedStops;
import dev.mure.manager.state.events.TaskFailures;
import dev.mure.manager.state.events.TaskKills;
import dev.mure.node.template.JsonTreeWriter;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.Event;
import dev.mure.v1.Label;
import dev.mure.v1.WatchEventsRequest;
import dev.mure.v1.WatchEventsResponse;
import io.grpc.CallOptions;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Iterator;
import java.util.Set;
import java.util.stream.Stream;

/** The endpoint for {@code docker events}: streams one line of JSON per event. */
final class EventEndpoints {

    private static final Set<String> TASK_ACTIONS =
            Set.of(TaskFailures.EVENT_ACTION, PlannedStops.EVENT_ACTION, TaskKills.EVENT_ACTION,
                    HookFailures.EVENT_ACTION);

    private static final String[] FILTERS =
            Stream.concat(EventDocument.FILTERS.stream(), EventDocument.ENGINE_FILTERS.stream())
                    .toArray(String[]::new);

    void addTo(DockerRouter router) {
        router.add("GET", "events", EventEndpoints::streamEvents);
    }

    private static DockerResponse streamEvents(DockerRequest request) throws DockerApiException {
        WatchEventsRequest.Builder watch = WatchEventsRequest.newBuilder();
        request.time("since").ifPresent(watch::setSince);
        request.time("until").ifPresent(watch::setUntil);
        request.filters(FILTERS).values().forEach((key, values) -> values
                .forEach(value -> watch.addFilters(Label.newBuilder().setKey(key).setValue(value))));
        try {
            Iterator<WatchEventsResponse> responses = ClientCalls.blockingServerStreamingCall(request.control(),
                    ControlGrpc.getWatchEventsMethod(), CallOptions.DEFAULT, watch.build());
            // The first response arrives immediately, or the call fails with the reason.
            WatchEventsResponse first = responses.next();
            return new DockerResponse.Streamed(DockerResponse.JSON, sink -> {
                write(first, sink);
                while (responses.hasNext()) {
                    write(responses.next(), sink);
                }
            });
        } catch (StatusRuntimeException e) {
            throw DockerApiException.of(e.getStatus());
        }
    }

    private static void write(WatchEventsResponse response, DockerResponse.Sink sink) throws IOException {
        for (Event event : response.getEventsList()) {
            // Docker's clients would take the event of a pushed image for one of their engine's images, and
            // may take any event of a service for a change of its spec.
            if (!event.getType().equals("image") && !TASK_ACTIONS.contains(event.getAction())) {
                sink.write((JsonTreeWriter.compact(EventDocument.of(event)) + '\n').getBytes(StandardCharsets.UTF_8));
            }
        }
    }
}
