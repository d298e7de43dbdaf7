package dev.mure.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** An empty directory outside the checkout, of somebody who has the archive and copies from the manual: its blocks of code have titles. */
final class ExternalProject implements AutoCloseable {

    /** Compilers run, and libraries may have to be fetched. */
    static final Duration LIMIT = Duration.ofMinutes(5);

    private static final Path ARCHIVE = Path.of("../archive/target/for-programs").toAbsolutePath().normalize();

    private final Path directory;
    private final Path output;
    private final Map<String, String> environment = new HashMap<>();
    private final List<Process> started = new ArrayList<>();

    /** @param home is empty, and deleted by the caller */
    ExternalProject(Path home) throws IOException {
        directory = Files.createDirectories(home.resolve("src/update"));
        output = home.resolve("output");
        environment.put("MURE_ARCHIVE", ARCHIVE.toString());
        environment.put("MAVEN_OPTS", System.getenv().getOrDefault("MAVEN_OPTS", "")
                + " -XX:TieredStopAtLevel=1 -Dmaven.repo.local=" + repositoryWithoutMure(home.resolve("repository")));
        Path java = oldestJava();
        environment.put("JAVA_HOME", java.toString());
        // The system's own programs first: its packages of libraries are for those.
        environment.put("PATH", java.resolve("bin") + ":/usr/bin:" + System.getenv("PATH"));
    }

    /** Shares with the user's local repository all but Mure, of which nothing may be found there or left there. */
    private static Path repositoryWithoutMure(Path repository) throws IOException {
        Files.createDirectory(repository);
        Path usual = Path.of(System.getProperty("user.home"), ".m2/repository");
        for (Path group : entries(usual)) {
            if (!group.endsWith("dev")) {
                Files.createSymbolicLink(repository.resolve(usual.relativize(group)), group);
            }
        }
        return repository;
    }

    /** A JDK 17 where the machine has one. */
    private static Path oldestJava() throws IOException {
        return entries(Path.of("/usr/lib/jvm")).stream()
                .filter(jdk -> jdk.toString().contains("-17") && Files.isExecutable(jdk.resolve("bin/javac")))
                .findAny().orElse(Path.of(System.getProperty("java.home")));
    }

    private static List<Path> entries(Path directory) throws IOException {
        try (Stream<Path> entries = Files.isDirectory(directory) ? Files.list(directory) : Stream.empty()) {
            return entries.toList();
        }
    }

    /** What a page of the manual has under that title. */
    static String block(String page, String title) throws IOException {
        Matcher block = Pattern.compile("(?ms)^```\\w+ title=\"" + Pattern.quote(title) + "\"\n(.*?)^```$")
                .matcher(Files.readString(Path.of("../docs", page)));
        assertThat(block.find()).as("%s has a block with the title %s", page, title).isTrue();
        return block.group(1);
    }

    Path directory() {
        return directory;
    }

    void export(String variable, String value) {
        environment.put(variable, value);
    }

    /** Saves the blocks whose titles are those names. */
    void copy(String page, String... files) throws IOException {
        for (String name : files) {
            Path file = directory.resolve(name);
            Files.createDirectories(Objects.requireNonNull(file.getParent()));
            Files.writeString(file, block(page, name));
        }
    }

    /** Types lines into a shell, which ends with the first that fails. */
    Process type(String lines) throws IOException {
        ProcessBuilder shell = new ProcessBuilder("sh", "-ec", lines).directory(directory.toFile())
                .redirectErrorStream(true).redirectOutput(output.toFile());
        shell.environment().putAll(environment);
        started.add(shell.start());
        return started.getLast();
    }

    /** Waits for its end. */
    int exitCode(Process process) throws IOException, InterruptedException {
        assertThat(process.waitFor(LIMIT)).as("it has ended; it wrote: %s", written()).isTrue();
        return process.exitValue();
    }

    /** By what was typed last. */
    String written() throws IOException {
        return new String(Files.readAllBytes(output), StandardCharsets.UTF_8);
    }

    @Override
    public void close() {
        for (Process process : started) {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        }
    }
}
