package dev.mure.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.lab.Distribution;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the AOT caches. An unusable cache causes no error message, but slows down every start. */
@Timeout(60)
@Tag("long")
@Tag("clients")
class AotCacheIT {

    private static final Path LAUNCHER = Distribution.ofThisBuild().launcher();

    @TempDir
    Path directory;

    /** A system service has no home directory and almost no environment variables. */
    @ParameterizedTest
    @CsvSource({"cli,--version", "manager,manager --version", "agent,agent --version"})
    void everyProgramStartsFromItsCacheWithoutAHome(String program, String arguments) throws Exception {
        Path output = directory.resolve("output");
        ProcessBuilder builder = new ProcessBuilder((LAUNCHER + " " + arguments).split(" "))
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        builder.environment().keySet().removeIf(name -> !name.equals("PATH") && !name.equals("JAVA_HOME"));
        // With these flags, the JVM exits if it cannot use the cache, and otherwise prints the cache's path.
        builder.environment().put("JDK_JAVA_OPTIONS", "-XX:AOTMode=on -XX:+PrintCommandLineFlags");
        assertThat(builder.start().waitFor()).as(Files.readString(output)).isZero();

        assertThat(output).content()
                .containsPattern("-XX:AOTCache=\\S+/" + program + "-")
                .containsPattern("\n[Mm]ure [0-9]");
    }

    /** The JVM loads all classes of a cache at its start, so any command shows what the training has covered. */
    @Test
    void theClientsCacheCoversStacksAndConnections() throws Exception {
        Path log = directory.resolve("log");
        ProcessBuilder builder = new ProcessBuilder(LAUNCHER.toString(), "--version");
        builder.environment().put("_JAVA_OPTIONS", "-Xlog:class+load:file=" + log + ":none");
        assertThat(builder.start().waitFor()).isZero();

        assertThat(Files.readAllLines(log)).containsAll(Stream
                .of("dev.mure.compose.yaml.YamlWriter", "dev.mure.v1.StackChange", "dev.mure.v1.ServiceView",
                        "sun.security.ssl.Finished")
                .map(name -> name + " source: shared objects file").toList());
    }

    /** Caches are selected by this id, because the JVM might accept another build's cache and run its classes. */
    @Test
    void buildIdIsTheDigestOfItsJars() throws Exception {
        Path lib = LAUNCHER.resolveSibling("../lib");
        List<Path> jars = new ArrayList<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(lib, "*.jar")) {
            files.forEach(jars::add);
        }
        jars.sort(Comparator.comparing(jar -> jar.getFileName().toString()));
        MessageDigest digest = MessageDigest.getInstance("SHA-256");
        for (Path jar : jars) {
            digest.update(MessageDigest.getInstance("SHA-256").digest(Files.readAllBytes(jar)));
            digest.update(jar.getFileName().toString().getBytes(StandardCharsets.UTF_8));
        }
        assertThat(lib.resolve("build")).hasContent(HexFormat.of().formatHex(digest.digest()));
    }

    @Test
    void leavesNoIntermediateCacheFiles() throws IOException {
        try (DirectoryStream<Path> caches = Files.newDirectoryStream(LAUNCHER.resolveSibling("../lib"), "*.aot*")) {
            assertThat(caches).as("one cache per program").hasSize(3);
        }
    }
}
