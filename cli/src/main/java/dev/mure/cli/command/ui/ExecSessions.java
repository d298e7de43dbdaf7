package dev.mure.cli.command.ui;

import com.google.protobuf.ByteString;
import dev.mure.cli.connect.ControlApiException;
import dev.mure.cli.connect.ControlClient;
import dev.mure.cli.connect.DuplexStream;
import dev.mure.client.transport.Code;
import dev.mure.v1.ExecRequest;
import dev.mure.v1.StartExec;
import dev.mure.v1.TaskCommand;
import dev.mure.v1.TaskInput;
import dev.mure.v1.TaskOutput;
import dev.mure.v1.TerminalSize;
import java.io.IOException;
import java.util.Base64;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * {@code Exec} for browsers, which cannot keep sending a request body once its response has started. The page
 * identifies its shell with {@code id}:
 * <ul>
 * <li>{@code /shell/start?id&task&word…&rows&columns} responds with a stream of {@code TaskOutput}; the command
 *     terminates when the stream ends.
 * <li>{@code /shell/input?id} carries the typed bytes.
 * <li>{@code /shell/size?id&rows&columns} resizes the terminal.
 * </ul>
 */
final class ExecSessions {
    static final String PATH = "/shell/";

    private final ControlClient client;
    private final Map<String, DuplexStream<TaskOutput>> sessions = new ConcurrentHashMap<>();

    ExecSessions(ControlClient client) {
        this.client = client;
    }

    void serve(UiExchange exchange) throws IOException {
        String id = parameter(exchange, "id");
        switch (exchange.path().substring(PATH.length())) {
            case "start" -> start(id, exchange);
            case "input" -> send(id, TaskInput.newBuilder().setData(ByteString.copyFrom(exchange.body())), exchange);
            case "size" -> send(id, TaskInput.newBuilder().setSize(size(exchange)), exchange);
            default -> throw new ControlApiException(Code.UNIMPLEMENTED, "a shell takes start, input and size");
        }
    }

    private void start(String id, UiExchange exchange) throws IOException {
        StartExec.Builder start = StartExec.newBuilder().setTarget(parameter(exchange, "task"))
                .setCommand(TaskCommand.newBuilder().addAllCommand(exchange.parameters("word")).setInput(true)
                        .setTerminal(size(exchange)).addEnv("TERM=xterm"));
        try (DuplexStream<TaskOutput> stream = client.streams()
                .duplex(ExecRequest.newBuilder().setStart(start).build(), TaskOutput.getDefaultInstance())) {
            sessions.put(id, stream);
            try {
                exchange.stream(() -> next(stream), stream);
            } finally {
                sessions.remove(id, stream);
            }
        }
    }

    private static byte @Nullable [] next(DuplexStream<TaskOutput> stream) {
        try {
            TaskOutput output = stream.next();
            if (output == null) {
                return null;
            }
            return UiExchange.json(output.hasExitCode()
                    ? Map.of("exitCode", output.getExitCode())
                    : Map.of("data", Base64.getEncoder().encodeToString(output.getData().toByteArray())));
        } catch (IOException e) {
            throw new ControlApiException(Code.UNAVAILABLE,
                    "the connection to the command was lost, and its agent may take 30 s to end it: " + e.getMessage());
        }
    }

    private void send(String id, TaskInput.Builder input, UiExchange exchange) throws IOException {
        DuplexStream<TaskOutput> stream = sessions.get(id);
        if (stream == null) {
            throw new ControlApiException(Code.NOT_FOUND, "the shell has exited");
        }
        stream.send(ExecRequest.newBuilder().setInput(input).build());
        exchange.respond(UiExchange.json(Map.of()));
    }

    private static TerminalSize size(UiExchange exchange) {
        return TerminalSize.newBuilder().setRows(number(exchange, "rows")).setColumns(number(exchange, "columns"))
                .build();
    }

    private static int number(UiExchange exchange, String name) {
        String text = parameter(exchange, name);
        if (!text.matches("[1-9]\\d{0,3}")) {
            throw new ControlApiException(Code.INVALID_ARGUMENT, name + ": expected a number from 1 to 9999");
        }
        return Integer.parseInt(text);
    }

    private static String parameter(UiExchange exchange, String name) {
        return exchange.parameters(name).stream().findFirst()
                .orElseThrow(() -> new ControlApiException(Code.INVALID_ARGUMENT, name + " is missing"));
    }
}
