package dev.mure.agent.task;

import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.process.ProcessRuntime;
import java.nio.file.Files;
import org.junit.jupiter.api.Tag;

@Tag("long")
@Tag("runtimes")
class ProcessHookOutputTest extends HookOutputContract {

    @Override
    ContainerRuntime openRuntime() throws Exception {
        Files.writeString(Files.createDirectories(state.resolve("shell/1")).resolve("image.json"), "{}");
        return new ProcessRuntime(state, state.resolve("process"), "test");
    }

    @Override
    String image() {
        return "shell:1";
    }

    @Override
    String directory() {
        return state.toString();
    }
}
