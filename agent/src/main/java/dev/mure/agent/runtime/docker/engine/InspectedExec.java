package dev.mure.agent.runtime.docker.engine;

import dev.mure.agent.json.JsonView;
import java.util.List;
import java.util.OptionalInt;
import java.util.stream.Stream;

/**
 * The fields of a command in a container that the agent needs.
 *
 * @param exitCode empty until it has exited
 * @param detached true if nobody reads its output
 */
public record InspectedExec(boolean running, OptionalInt exitCode, long pid, List<String> commandLine,
        boolean detached) {

    static InspectedExec of(JsonView json) {
        JsonView process = json.object("ProcessConfig");
        return new InspectedExec(json.isTrue("Running"),
                json.has("ExitCode") ? OptionalInt.of((int) json.number("ExitCode")) : OptionalInt.empty(),
                json.number("Pid"),
                Stream.concat(Stream.of(process.string("entrypoint")), process.strings("arguments").stream()).toList(),
                json.isFalse("OpenStdout"));
    }
}
