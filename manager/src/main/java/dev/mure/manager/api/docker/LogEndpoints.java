package dev.mure.manager.api.docker;

import dev.mure.features.ProtoTime;
import dev.mure.manager.api.common.BatchedResponses;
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
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The endpoints for {@code docker service logs}. Each line is sent in a frame that identifies its stream; with details,
 * the line is prefixed with its source.
 */
final class LogEndpoints {

    private static final DateTimeFormatter TIME_FORMAT =
            DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss.SSSSSSSSS'Z'").withZone(ZoneOffset.UTC);
    private static final int FRAME_HEADER_BYTES = 8;
    private static final byte STDOUT = 1;
    private static final byte STDERR = 2;
    /** Clients print a frame of this type and exit with status 1. */
    private static final byte SYSTEM_ERROR = 3;

    void addTo(DockerRouter router) {
        router.add("GET", "services/*/logs", request -> {
            boolean tty = request.call(ControlGrpc.getGetServiceMethod(),
                    GetServiceRequest.newBuilder().setService(request.id()).build())
                    .getService().getSpec().getTask().getContainer().getTty();
            return read(request, tty);
        }).add("GET", "tasks/*/logs",
                request -> read(request, TaskEndpoints.find(request).getSpec().getContainer().getTty()));
    }

    /**
     * @param tty if true, all output is sent as one raw stream, without frames
     */
    private static DockerResponse read(DockerRequest request, boolean tty) throws DockerApiException {
        boolean stdout = request.isTrue("stdout");
        boolean stderr = request.isTrue("stderr");
        if (!stdout && !stderr) {
            throw new DockerApiException(400, "Bad parameters: you must choose at least one stream");
        }
        ReadLogsRequest logsRequest =
                ReadLogsRequest.newBuilder().setTarget(request.id()).setRange(range(request)).build();
        LogOptions options =
                new LogOptions(stdout, stderr, request.isTrue("timestamps"), request.isTrue("details"), tty);
        return new DockerResponse.Streamed(
                tty ? "application/vnd.docker.raw-stream" : "application/vnd.docker.multiplexed-stream",
                sink -> streamLogs(request, logsRequest, options, sink));
    }

    /** The streams and line prefixes that the client requested. */
    private record LogOptions(boolean stdout, boolean stderr, boolean timestamps, boolean details, boolean tty) {

        boolean includes(LogLine line) {
            return line.getErrorOutput() ? stderr : stdout;
        }
    }

    private static LogRange range(DockerRequest request) throws DockerApiException {
        LogRange.Builder range = LogRange.newBuilder().setFollow(request.isTrue("follow"));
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

    private static void streamLogs(DockerRequest request, ReadLogsRequest logsRequest, LogOptions options,
            DockerResponse.Sink sink) throws IOException {
        Frames frames = new Frames(options, logsRequest.getRange().getFollow());
        try {
            BatchedResponses.read(request.control(), ControlGrpc.getReadLogsMethod(), CallOptions.DEFAULT, logsRequest,
                    batch -> {
                        ByteArrayOutputStream out = new ByteArrayOutputStream();
                        batch.forEach(response -> frames.write(response, out));
                        if (out.size() > 0) {
                            sink.write(out.toByteArray());
                        }
                    });
        } catch (StatusRuntimeException e) {
            frames.errors.add(String.valueOf(e.getStatus().getDescription()));
        }
        // Clients stop reading at an error frame, so it comes after the lines of all other nodes.
        if (!frames.errors.isEmpty() && !options.tty) {
            sink.write(frame(SYSTEM_ERROR, String.join("; ", frames.errors).getBytes(StandardCharsets.UTF_8)));
        }
    }

    /** Translates the responses of one stream. */
    private static final class Frames {

        private final LogOptions options;
        private final boolean follow;
        private final Map<String, String> sourceDetailsByTask = new HashMap<>();
        private final List<String> errors = new ArrayList<>();

        Frames(LogOptions options, boolean follow) {
            this.options = options;
            this.follow = follow;
        }

        void write(ReadLogsResponse response, ByteArrayOutputStream out) {
            switch (response.getKindCase()) {
                case SOURCE ->
                        sourceDetailsByTask.put(response.getSource().getTaskId(), sourceDetails(response.getSource()));
                case LOG -> {
                    String sourceDetails = sourceDetailsByTask.getOrDefault(response.getLog().getTaskId(), "");
                    for (LogLine line : response.getLog().getLog().getLinesList()) {
                        if (options.includes(line)) {
                            out.writeBytes(frame(line, sourceDetails, options));
                        }
                    }
                }
                case TROUBLE -> {
                    // When following, the missing logs may still arrive. Swarm is silent about a container that is gone.
                    if (!follow && !response.getNoContainer()) {
                        errors.add(response.getTrouble());
                    }
                }
                case KIND_NOT_SET -> {
                }
            }
        }
    }

    private static String sourceDetails(LogSource source) {
        return "com.docker.swarm.node.id=" + source.getNodeId()
                + ",com.docker.swarm.service.id=" + source.getServiceId()
                + ",com.docker.swarm.task.id=" + source.getTaskId();
    }

    private static byte[] frame(LogLine line, String sourceDetails, LogOptions options) {
        byte[] text = line.getText().toByteArray();
        String time = options.timestamps
                ? TIME_FORMAT.format(ProtoTime.toInstant(line.getAt())) + ' '
                : "";
        String details = options.details ? details(line, sourceDetails) + ' ' : "";
        byte[] prefix = (time + details).getBytes(StandardCharsets.UTF_8);
        byte[] payload = ByteBuffer.allocate(prefix.length + text.length).put(prefix).put(text).array();
        return options.tty ? payload : frame(line.getErrorOutput() ? STDERR : STDOUT, payload);
    }

    /** Formats the details sorted by key, as clients expect them. */
    private static String details(LogLine line, String sourceDetails) {
        if (line.getDetailsCount() == 0) {
            return sourceDetails;
        }
        Map<String, String> all = new TreeMap<>();
        for (Label detail : line.getDetailsList()) {
            all.put(urlEncode(detail.getKey()), urlEncode(detail.getValue()));
        }
        String lineDetails = all.entrySet().stream().map(entry -> entry.getKey() + '=' + entry.getValue())
                .collect(Collectors.joining(","));
        return lineDetails + ',' + sourceDetails;
    }

    private static String urlEncode(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8);
    }

    private static byte[] frame(byte kind, byte[] payload) {
        return ByteBuffer.allocate(FRAME_HEADER_BYTES + payload.length).put(kind).put(new byte[3])
                .putInt(payload.length)
                .put(payload).array();
    }
}
