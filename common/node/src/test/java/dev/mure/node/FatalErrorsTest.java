package dev.mure.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FatalErrorsTest {

    /**
     * A program in which one thread dies. After an {@code Error} it would otherwise hang forever; after an exception it
     * exits normally.
     */
    public static final class Program {

        public static void main(String[] arguments) throws InterruptedException {
            FatalErrors.install();
            boolean throwError = Boolean.parseBoolean(arguments[0]);
            Thread failing = Thread.ofVirtual().name("lost").start(() -> {
                if (throwError) {
                    throw new NoClassDefFoundError("gone");
                }
                throw new IllegalStateException("gone");
            });
            failing.join();
            if (throwError) {
                Thread.currentThread().join();
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"true, 70", "false, 0"})
    void onlyAnErrorTerminatesTheProcess(boolean throwError, int exitCode) throws Exception {
        CommandResult process = CommandResult
                .run(new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-cp",
                        System.getProperty("java.class.path"), Program.class.getName(), Boolean.toString(throwError))
                        .redirectErrorStream(true), Duration.ofMinutes(2));
        assertThat(process.output())
                .startsWith("Thread lost failed:").contains("gone");
        assertThat(process.exitCode()).isEqualTo(exitCode);
    }
}
