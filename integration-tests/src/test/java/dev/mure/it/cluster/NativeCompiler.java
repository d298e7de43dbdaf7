package dev.mure.it.cluster;

import dev.mure.lab.SystemCommand;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** Compiles small C programs on demand, for system features that tests cannot reach from Java. */
final class NativeCompiler {

    private NativeCompiler() {}

    /**
     * Compiles a source file from the test resources.
     *
     * @param options the compiler options
     * @return the binary, which is deleted when this JVM exits; empty if there is no compiler
     */
    static Optional<Path> compile(String source, String... options) {
        try (InputStream in = NativeCompiler.class.getResourceAsStream("/" + source)) {
            Path directory = Files.createDirectories(Path.of("target", "compiled-c").toAbsolutePath());
            Path sourceFile = directory.resolve(source);
            Files.copy(Objects.requireNonNull(in), sourceFile, StandardCopyOption.REPLACE_EXISTING);
            Path binary = directory.resolve(source.replace(".c", "-" + ProcessHandle.current().pid()));
            List<String> command = new ArrayList<>(List.of("cc", "-O2"));
            command.addAll(List.of(options));
            command.addAll(List.of("-o", binary.toString(), sourceFile.toString()));
            SystemCommand.run(command);
            binary.toFile().deleteOnExit();
            return Optional.of(binary);
        } catch (IOException | UncheckedIOException | AssertionError e) {
            return Optional.empty();
        }
    }
}
