package dev.mure.manager.api.docker;

import dev.mure.v1.ControlGrpc;
import dev.mure.v1.GetServiceRequest;
import dev.mure.v1.Label;
import dev.mure.v1.LogLine;
import dev.mure.v1.LogRange;
import dev.mure.v1.LogSource;
import dev.mure.v1.ReadLogsRequest;
import dev.mure.v1.ReadLogsResponse;
import io.grpc.CallOptions;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The endpoints for {@code docker service logs}. Each line is sent in a frame that identifies its stream; with details,
 * the line is prefixed with its source.
 */
final class LogEndpoints {

    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss.SSSSSSSSS'Z'").withZone(ZoneOffset.UTC);
    private static final int FRAME_HEADER = 8;
    private static final byte OUTPUT = 1;
    private static final byte ERROR_OUTPUT = 2;
    /** Clients print a frame of this type and exit with status 1. */
    private static final byte TROUBLE = 3;

    void addTo(DockerRouter routes) {
        routes.add("GET", "services/*/logs", request -> {
            boolean terminal = request.call(ControlGrpc.getGetServiceMethod(),
                    GetServiceRequest.newBuilder().setService(request.id()).build())
                    .getService().getSpec().getTask().getContainer().getTty();
            return read(request, terminal);
        }).add("GET", "tasks/*/logs", request -> read(request, TaskEndpoints.find(request).getSpec().getContainer().getTty()));
    }

    /**
     * @param tty if true, all output is sent as one raw stream, without frames
     */
    private static DockerResponse read(DockerRequest request, boolean terminal) throws DockerApiException {
        boolean output = request.asksFor("stdout");
        boolean errorOutput = request.asksFor("stderr");
        if (!output && !errorOutput) {
            throw new DockerApiException(400, "Bad parameters: you must choose at least one stream");
        }
        ReadLogsRequest wanted = ReadLogsRequest.newBuilder().setTarget(request.id()).setRange(range(request)).build();
        Style style =
                new Style(output, errorOutput, request.asksFor("timestamps"), request.asksFor("details"), terminal);
        return new DockerResponse.Streamed(
                terminal ? "application/vnd.docker.raw-stream" : "application/vnd.docker.multiplexed-stream",
                sink -> pass(request, wanted, style, sink));
    }

    /** The streams and line prefixes that the client requested. */
    private record Style(boolean output, boolean errorOutput, boolean timestamps, boolean details, boolean terminal) {

        boolean has(LogLine line) {
            return line.getErrorOutput() ? errorOutput : output;
        }
    }

    private static LogRange range(DockerRequest request) throws DockerApiException {
        LogRange.Builder range = LogRange.newBuilder().setFollow(request.asksFor("follow"));
        String tail = request.query().getOrDefault("tail", "all");
        try {
            if (!tail.isEmpty() && !tail.equals("all")) {
                range.setTail(Integer.parseUnsignedInt(tail));
            }
        } catch (NumberFormatException e) {
            throw new DockerApiException(400, "invalid tail '" + tail + "': expected a number of lines or all");
        }
        request.time("since").ifPresent(range::setSince);
        return range.build();
    }

    private static void pass(DockerRequest request, ReadLogsRequest wanted, Style style, DockerResponse.Sink sink)
            throws IOException {
        Map<String, String> writers = new HashMap<>();
        List<String> troubles = new ArrayList<>();
        try {
            Iterator<ReadLogsResponse> answers = ClientCalls.blockingServerStreamingCall(request.control(),
                    ControlGrpc.getReadLogsMethod(), CallOptions.DEFAULT, wanted);
            while (answers.hasNext()) {
                ReadLogsResponse answer = answers.next();
                switch (answer.getKindCase()) {
                    case SOURCE -> writers.put(answer.getSource().getTaskId(), writer(answer.getSource()));
                    case LOG -> {
                        for (LogLine line : answer.getLog().getLog().getLinesList()) {
                            if (style.has(line)) {
                                sink.write(frame(line, writers.getOrDefault(answer.getLog().getTaskId(), ""), style));
                            }
                        }
                    }
                    case TROUBLE -> {
                        // When following, the missing logs may still arrive.
                        if (!wanted.getRange().getFollow()) {
                            troubles.add(answer.getTrouble());
                        }
                    }
                    case KIND_NOT_SET -> {
                    }
                }
            }
        } catch (StatusRuntimeException e) {
            troubles.add(String.valueOf(e.getStatus().getDescription()));
        }
        // Clients stop reading at an error frame, so it comes after the lines of all other nodes.
        if (!troubles.isEmpty() && !style.terminal) {
            sink.write(frame(TROUBLE, String.join("; ", troubles).getBytes(StandardCharsets.UTF_8)));
        }
    }

    private static String writer(LogSource source) {
        return "com.docker.swarm.node.id=" + source.getNodeId()
                + ",com.docker.swarm.service.id=" + source.getServiceId()
                + ",com.docker.swarm.task.id=" + source.getTaskId();
    }

    private static byte[] frame(LogLine line, String writer, Style style) {
        byte[] text = line.getText().toByteArray();
        String time = style.timestamps
                ? TIME.format(Instant.ofEpochSecond(line.getAt().getSeconds(), line.getAt().getNanos())) + ' '
                : "";
        String details = style.details ? details(line, writer) + ' ' : "";
        byte[] start = (time + details).getBytes(StandardCharsets.UTF_8);
        byte[] whole = ByteBuffer.allocate(start.length + text.length).put(start).put(text).array();
        return style.terminal ? whole : frame(line.getErrorOutput() ? ERROR_OUTPUT : OUTPUT, whole);
    }

    /** Formats the details sorted by key, as clients expect them. */
    private static String details(LogLine line, String writer) {
        Map<String, String> all = new TreeMap<>();
        for (Label detail : line.getDetailsList()) {
            all.put(encoded(detail.getKey()), encoded(detail.getValue()));
        }
        String own = all.entrySet().stream().map(entry -> entry.getKey() + '=' + entry.getValue())
                .collect(Collectors.joining(","));
        return own.isEmpty() ? writer : own + ',' + writer;
    }

    private static String encoded(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8);
    }

    private static byte[] frame(byte kind, byte[] payload) {
        return ByteBuffer.allocate(FRAME_HEADER + payload.length).put(kind).put(new byte[3]).putInt(payload.length)
                .put(payload).array();
    }
}
