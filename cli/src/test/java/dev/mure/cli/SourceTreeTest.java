package dev.mure.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Tests the {@code mure} script of a source tree: it runs from any directory, and rebuilds only when sources have
 * changed.
 */
@Isolated("another thread's new process could keep a new script open for writing, so that it cannot run")
class SourceTreeTest {

    private static final Instant PAST = Instant.parse("2020-01-01T00:00:00Z");
    private static final String CHECKS_CACHE = "runs aot-cache cli\n";

    @TempDir
    private Path directory;

    private Path tree;
    private Path source;

    /** Creates a source tree and a fake Maven, which builds a distribution that prints its arguments. */
    @BeforeEach
    void createTree() throws IOException {
        tree = directory.resolve("tree");
        source = write(tree.resolve("cli/src/main/java/Mure.java"), "class Mure {}");
        write(tree.resolve("pom.xml"), "<project/>");
        write(tree.resolve("cli/pom.xml"), "<project/>");
        writeScript(tree.resolve("cli/src/main/dist/bin/mure"), "echo /a/jdk");
        Files.copy(Path.of("../mure"), tree.resolve("mure"), StandardCopyOption.COPY_ATTRIBUTES);
        writeScript(directory.resolve("bin/mvn"), """
                for pom; do case $pom in */pom.xml) dist=${pom%/*}/cli/target/mure ;; esac; done
                rm -rf "$dist"
                mkdir -p "$dist/bin" "$dist/lib"
                printf '#!/bin/sh\\necho runs "$@"\\n: >"${0%%/*}/../lib/cli-25-jars.aot"\\n' >"$dist/bin/mure"
                chmod +x "$dist/bin/mure"
                echo jars >"$dist/lib/build"
                """);
    }

    @Test
    void runsThroughSymlinks() throws Exception {
        Path link = Files.createSymbolicLink(directory.resolve("mure"), tree.resolve("mure"));
        Path linkToLink = Files.createSymbolicLink(directory.resolve("m"), Path.of("mure"));

        assertThat(run(link)).endsWith("runs node ls\n");
        assertThat(run(linkToLink)).isEqualTo(CHECKS_CACHE + "runs node ls\n");
    }

    @Test
    void createsTheCacheOnceAfterABuildByMavenAlone() throws Exception {
        Process maven = new ProcessBuilder(directory + "/bin/mvn", tree + "/pom.xml").start();
        assertThat(maven.waitFor()).isZero();

        assertThat(run(tree.resolve("mure"))).startsWith("mure: creating the start-up cache")
                .endsWith(CHECKS_CACHE + "runs node ls\n");
        assertThat(run(tree.resolve("mure"))).isEqualTo("runs node ls\n");
    }

    @Test
    void buildsOnlyWhenSourcesChanged() throws Exception {
        assertThat(run(tree.resolve("mure"))).contains("building");
        assertThat(run(tree.resolve("mure"))).doesNotContain("building");

        backdate(tree);
        Files.writeString(source, "class Mure { int changed; }");
        assertThat(run(tree.resolve("mure"))).contains("building");
        assertThat(run(tree.resolve("mure"))).doesNotContain("building");

        backdate(tree);
        Files.delete(source);
        assertThat(run(tree.resolve("mure"))).contains("building");
    }

    @Test
    void showsEachStepWhileItRunsAndTheErrorsOfAFailedBuild() throws Exception {
        writeScript(directory.resolve("bin/mvn"), """
                echo '[INFO] Downloading from central: a'
                echo '[INFO] Downloading from central: b'
                echo '[INFO] Building Mure :: proto 0.1.0-SNAPSHOT        [2/16]'
                timeout 20 sh -c 'until grep -q proto output; do :; done' || exit
                echo '[INFO] Building jar: proto.jar'
                printf '[ERROR] it does not compile\\n  symbol: x'
                exit 1
                """);

        assertThat(run(tree.resolve("mure")).replaceAll("\\[\\d+s]", "[0s]")).endsWith("""
                ...
                mure: [0s] downloading dependencies
                mure: [0s] building module 2/16: proto
                [ERROR] it does not compile
                  symbol: x
                mure: the build failed
                """);
    }

    @Test
    void doesNotRebuildACopiedTree() throws Exception {
        run(tree.resolve("mure"));
        run(tree.resolve("mure"));
        Path copy = directory.resolve("copy");
        copy(tree, copy);
        // Copied files get new modification times, in any order.
        Files.setLastModifiedTime(copy.resolve("cli/target/mure/lib/build"), FileTime.from(PAST));
        Files.setLastModifiedTime(copy.resolve("cli/target/mure/sources"), FileTime.from(PAST));

        assertThat(run(copy.resolve("mure"))).isEqualTo(CHECKS_CACHE + "runs node ls\n");

        backdate(copy);
        Files.writeString(copy.resolve("cli/pom.xml"), "<project>changed</project>");
        assertThat(run(copy.resolve("mure"))).contains("building");
    }

    /**
     * Backdates all files by a second: changes within a few milliseconds get the same modification time, and no user
     * edits that fast.
     */
    private static void backdate(Path tree) throws IOException {
        try (Stream<Path> files = Files.walk(tree)) {
            for (Path file : files.toList()) {
                Files.setLastModifiedTime(file,
                        FileTime.from(Files.getLastModifiedTime(file).toInstant().minusSeconds(1)));
            }
        }
    }

    private String run(Path mure) throws IOException, InterruptedException {
        Path output = directory.resolve("output");
        ProcessBuilder builder = new ProcessBuilder(List.of(mure.toString(), "node", "ls"))
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        builder.environment().merge("PATH", directory.resolve("bin").toString(), (path, bin) -> bin + ":" + path);
        Process process = builder.start();
        try {
            assertThat(process.waitFor(30, TimeUnit.SECONDS)).isTrue();
        } finally {
            process.destroyForcibly();
        }
        return Files.readString(output);
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file)));
            }
        }
    }

    private static void writeScript(Path file, String script) throws IOException {
        write(file, "#!/bin/sh\n" + script);
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    private static Path write(Path file, String content) throws IOException {
        Files.createDirectories(file.getParent());
        Files.writeString(file, content, UTF_8);
        return file;
    }
}
