package dev.mure.lab;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.FilenameFilter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the real launcher on a fake JDK, because a real training run takes a minute. */
@EnabledOnOs(OS.LINUX)
@Isolated("a script cannot be executed while a process that another test is starting still has it open for writing")
class DistributionTest {

    private static final int CALLERS = 8;
    private static final String FAKE_JAVA = """
            #!/bin/sh
            for argument; do
                case $argument in
                    demo)
                        echo demo >>"$MURE_JAVA_HOME/training-runs"
                        for main in manager.ManagerMain agent.AgentMain; do
                            echo classes >"$MURE_AOT_RECORD/dev.mure.$main.$$"
                        done
                        eval "${END_OF_DEMO:-}"
                        ;;
                    *.ClientTraining)
                        echo client >>"$MURE_JAVA_HOME/training-runs"
                        echo classes >"$recording"
                        eval "${END_OF_CLIENT:-}"
                        ;;
                    -XX:AOTConfiguration=*) recording=${argument#*=} ;;
                    -XX:AOTCache=*/cache) echo classes >"${argument#*=}" ;;
                esac
            done
            """;

    @Test
    void concurrentCallersShareOneTrainingRun(@TempDir Path home, @TempDir Path jdk) throws Exception {
        install(home, jdk);

        Callable<Distribution> prepare = () -> Distribution.in(home, Map.of("MURE_JAVA_HOME", jdk.toString()));
        ExecutorService callers = Executors.newFixedThreadPool(CALLERS);
        try {
            for (Future<Distribution> prepared : callers.invokeAll(Collections.nCopies(CALLERS, prepare))) {
                prepared.get();
            }
        } finally {
            callers.shutdown();
        }

        assertThat(jdk.resolve("training-runs")).hasContent("client\ndemo");
        assertThat(home.resolve("lib").toFile().list()).contains("cli-25-1.aot", "manager-25-1.aot", "agent-25-1.aot");
        assertThat(home.resolve("bin").toFile().list()).containsExactly("mure");
    }

    /** The fake manager writes no recording, like one that is killed. */
    @ParameterizedTest
    @CsvSource({"END_OF_DEMO, exit 0, false", "END_OF_DEMO, exit 1, true", "END_OF_DEMO, bin/mure manager, true",
        "END_OF_CLIENT, exit 1, true"})
    void anIncompleteTrainingWarnsButKeepsItsCaches(String variable, String end, boolean warns, @TempDir Path home,
            @TempDir Path jdk) throws Exception {
        install(home, jdk);
        ProcessBuilder builder = new ProcessBuilder("bin/mure", "aot-cache").directory(home.toFile());
        builder.environment().putAll(Map.of("MURE_JAVA_HOME", jdk.toString(), variable, end));

        Process launcher = builder.start();

        assertThat(new String(launcher.getErrorStream().readAllBytes(), UTF_8).strip())
                .matches(warns ? "mure: the training run above was incomplete.*" : "");
        assertThat(launcher.waitFor()).isZero();
        assertThat(home.resolve("lib").toFile().list((directory, name) -> name.contains(".aot"))).hasSize(3);
    }

    @Test
    void aMissingCacheFailsTheLabButNotAnInstaller(@TempDir Path home, @TempDir Path jdk) throws Exception {
        install(home, jdk);
        Map<String, String> environment =
                Map.of("MURE_JAVA_HOME", jdk.toString(), "END_OF_CLIENT", "rm \"$recording\"; exit 1");
        ProcessBuilder installer = new ProcessBuilder("bin/mure", "aot-cache").directory(home.toFile());
        installer.environment().putAll(environment);

        assertThat(installer.start().waitFor()).isZero();
        assertThatThrownBy(() -> Distribution.in(home, environment)).isInstanceOf(LabFailure.class)
                .hasMessageContaining("no start-up cache for: cli");
    }

    @Test
    void createsOnlyMissingCachesAndDeletesThoseOfOtherBuilds(@TempDir Path home, @TempDir Path jdk) throws Exception {
        install(home, jdk);
        write(home.resolve("lib/manager-25-0.aot"), "classes");
        ProcessBuilder builder = new ProcessBuilder().directory(home.toFile());
        builder.environment().put("MURE_JAVA_HOME", jdk.toString());
        FilenameFilter caches = (directory, name) -> name.contains(".aot");

        assertThat(builder.command("bin/mure", "aot-cache", "cli").start().waitFor()).isZero();
        assertThat(home.resolve("lib").toFile().list(caches)).containsExactly("cli-25-1.aot");

        assertThat(builder.command("bin/mure", "aot-cache").start().waitFor()).isZero();
        assertThat(home.resolve("lib").toFile().list(caches)).hasSize(3);
        assertThat(jdk.resolve("training-runs")).hasContent("client\ndemo");
    }

    private static void install(Path home, Path jdk) throws IOException {
        write(home.resolve("bin/mure"), Files.readString(Path.of("../cli/src/main/dist/bin/mure")));
        for (String file : List.of("build", "cli.classpath", "manager.classpath", "agent.classpath")) {
            write(home.resolve("lib").resolve(file), "1\n");
        }
        write(jdk.resolve("bin/java"), FAKE_JAVA);
        write(jdk.resolve("release"), "JAVA_VERSION=25\n");
    }

    private static void write(Path file, String content) throws IOException {
        Files.createDirectories(file.getParent());
        Files.setPosixFilePermissions(Files.writeString(file, content), PosixFilePermissions.fromString("rwx------"));
    }
}
