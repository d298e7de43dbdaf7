package dev.mure.it.manual;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.lab.MureCli;
import dev.mure.lab.internal.TestDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Runs the commands of a manual page from top to bottom, in one shell. */
final class ManualShell {

    private static final Duration TIMEOUT = Duration.ofMinutes(10);

    private ManualShell() {}

    /** Runs the steps in an empty directory. */
    static void run(MureCli cli, List<ManualStep> steps) throws IOException {
        try (TestDirectory directory = TestDirectory.create()) {
            run(cli, directory.subdirectory("empty"), steps);
        }
    }

    /**
     * Runs the steps and checks their output. Stops at the first step whose exit code differs from the documented one.
     *
     * @return the output of all steps
     */
    static String run(MureCli cli, Path workingDirectory, List<ManualStep> steps) throws IOException {
        try (TestDirectory directory = TestDirectory.create()) {
            Path results = directory.subdirectory("seen");
            StringBuilder script =
                    new StringBuilder("export no_proxy=localhost; cd " + workingDirectory + "\n");
            for (int i = 0; i < steps.size(); i++) {
                ManualStep step = steps.get(i);
                script.append("{ %s\n} >%s 2>&1\n".formatted(step.command(), results.resolve(i + ".out")))
                        .append("code=$?; echo $code >%s\n".formatted(results.resolve(i + ".code")))
                        .append("[ $code = %d ] || exit 1\n".formatted(step.exitCode()));
            }
            Path file = Files.writeString(results.resolve("typed.sh"), script);

            String errors = cli.startTyping(". " + file).await(TIMEOUT).err();

            assertThat(errors).as("shell output").isEmpty();
            StringBuilder outputs = new StringBuilder();
            for (int i = 0; i < steps.size(); i++) {
                ManualStep step = steps.get(i);
                String output = Files.readString(results.resolve(i + ".out"));
                assertThat(Files.readString(results.resolve(i + ".code")).strip())
                        .as("exit code of%n$ %s%n%s", step.command(), output).isEqualTo("" + step.exitCode());
                step.assertOutput(output);
                outputs.append(output);
            }
            return outputs.toString();
        }
    }
}
