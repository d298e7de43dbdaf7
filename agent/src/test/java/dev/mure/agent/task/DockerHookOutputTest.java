package dev.mure.agent.task;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.docker.PrivateEngine;
import dev.mure.v1.LogPart;
import dev.mure.v1.TaskState;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
@Tag("runtimes")
class DockerHookOutputTest extends HookOutputContract {

    private static PrivateEngine engine;

    @BeforeAll
    static void startEngine() throws Exception {
        engine = PrivateEngine.startOrSkip();
    }

    @AfterAll
    static void stopEngine() throws Exception {
        if (engine != null) {
            engine.stop();
        }
    }

    @Override
    ContainerRuntime openRuntime() {
        return PrivateEngine.newRuntime(engine.address());
    }

    @Override
    String image() {
        return PrivateEngine.IMAGE;
    }

    @Override
    String directory() {
        return "/";
    }

    @Test
    void needsNeitherAShellNorTheUserOfProcess1() throws Exception {
        String archive = state.resolve("image.tar").toString();
        engine.docker("export", "-o", archive, engine.docker("create", image(), "sh").strip());
        Path root = Files.createDirectory(state.resolve("image"));
        tar("-C", root.toString(), "-xf", archive);
        Files.delete(root.resolve("bin/sh"));
        tar("-C", root.toString(), "-cf", archive, ".");
        engine.docker("import", archive, "mure-test/no-shell:1");
        spec.getContainerBuilder().setImage("mure-test/no-shell:1").setUser("1234").setStopSignal("SIGKILL")
                .addAllCommand(List.of("/bin/sleep", "3600"));
        spec.addPreStopBuilder().setUser("4321").addAllCommand(List.of("/bin/sleep", "--help"));
        spec.addPreStopBuilder().setUser("4321").addAllCommand(List.of("/bin/sleep", "nonsense"));
        assign(TaskState.TASK_STATE_RUNNING, HOUR);
        awaitState(TaskState.TASK_STATE_RUNNING);

        assign(TaskState.TASK_STATE_SHUTDOWN, HOUR);

        awaitState(TaskState.TASK_STATE_SHUTDOWN);
        assertThat(textsOf(LogPart.newBuilder())).anyMatch(line -> line.startsWith("Usage:"))
                .anyMatch(line -> line.matches("stderr: .*nonsense.*"));
    }

    private static void tar(String... arguments) throws Exception {
        List<String> command = Stream.concat(Stream.of("tar"), Stream.of(arguments)).toList();
        assertThat(new ProcessBuilder(command).start().waitFor()).isZero();
    }
}
