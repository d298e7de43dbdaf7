package dev.mure.it.docker;

import com.google.protobuf.ByteString;
import dev.mure.lab.internal.TestDirectory;
import dev.mure.testing.ThirdPartyTools;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Builds images from the host's own executables and their libraries, because the tests use no registry. The tags are
 * those of the tutorial and do not reflect the actual versions.
 */
public final class HostImages {

    public static final String POSTGRES = "postgres:17";

    private static final Pattern LIBRARY = Pattern.compile("(/[^ ]+) \\(0x");
    private static final String REDIS_SERVER = "/usr/bin/redis-server";
    /** Installed together with the server. */
    private static final String REDIS_CLI = "/usr/bin/redis-cli";

    private HostImages() {}

    /** Returns the path of {@code redis-server}, from which most images are built; empty if it is not installed. */
    static Optional<Path> redis() {
        return Optional.of(Path.of(REDIS_SERVER)).filter(Files::isExecutable);
    }

    /** Creates {@code redis:3.0.6}, {@code redis:3.0.7} and {@code redis:bad}, unless the engine already has them. */
    static void createRedis(EngineApi engine) {
        // Protected mode is off so that other containers can connect.
        List<String> serverCommand =
                List.of(REDIS_SERVER, "--save", "", "--loglevel", "warning", "--protected-mode", "no");
        createRedisImage(engine, "3.0.6", serverCommand);
        createRedisImage(engine, "3.0.7", serverCommand);
        // An unknown argument makes Redis exit with code 1.
        createRedisImage(engine, "bad", List.of(REDIS_SERVER, "--no-such-setting", "1"));
    }

    /** Creates {@code bb:1}, which sleeps and contains {@code /bin/echo}. */
    public static void createBusybox(EngineApi engine) {
        engine.importImage("bb", "1", archive("1", "/bin/busybox", "/bin/echo"),
                List.of("/bin/busybox", "sh", "-c", "trap exit TERM; /bin/busybox sleep 3600 & wait"), 80);
    }

    /** Creates {@code coreutils:1} with the host's {@code cat} and {@code cksum}, which are faster than BusyBox's. */
    public static void createCoreutils(EngineApi engine) {
        engine.importImage("coreutils", "1",
                archive("1", List.of("sh", "nc"), "/bin/busybox", "/usr/bin/cat", "/usr/bin/cksum"), List.of("sh"));
    }

    /** Creates {@code httpd:1} and {@code httpd:2}, which accept POST at {@code /cgi-bin/order} and exit abruptly. */
    public static void createWebServer(EngineApi engine) {
        String script = """
                mkdir -p /tmp/cgi-bin
                echo '#!/bin/sh
                cat >/dev/null; echo Content-Type: text/plain; echo; echo web' >/tmp/cgi-bin/order
                chmod +x /tmp/cgi-bin/order
                trap exit TERM; httpd -f -h /tmp & wait
                """;
        for (String tag : List.of("1", "2")) {
            engine.importImage("httpd", tag,
                    archive(tag, List.of("sh", "cat", "chmod", "httpd", "mkdir", "tar"), "/bin/busybox"),
                    List.of("sh", "-c", script), 80);
        }
    }

    /**
     * Creates releases of a web application: {@code app:good}, {@code app:500}, {@code app:local}, which listens only
     * on loopback, and {@code app:8080-500}.
     */
    public static void createReleases(EngineApi engine) {
        createRelease(engine, "good", "80", 200);
        createRelease(engine, "500", "80", 500);
        createRelease(engine, "local", "127.0.0.1:80", 200);
        createRelease(engine, "8080-500", "8080", 500);
    }

    private static void createRelease(EngineApi engine, String tag, String address, int status) {
        String script = """
                mkdir -p /tmp/cgi-bin
                echo '#!/bin/sh
                echo Status: %d Test; echo Content-Type: text/plain; echo' >/tmp/cgi-bin/index.cgi
                chmod +x /tmp/cgi-bin/index.cgi
                trap exit TERM; httpd -f -p %s -h /tmp & wait
                """.formatted(status, address);
        engine.importImage("app", tag, archive(tag, List.of("sh", "chmod", "httpd", "mkdir"), "/bin/busybox"),
                List.of("sh", "-c", script), 80);
    }

    /**
     * Creates the images that readers of the manual pull from a registry: {@code busybox}, with a link for each applet
     * in use, and {@code redis:7}.
     */
    public static void createImagesForManual(EngineApi engine) {
        engine.importImage("busybox", "latest",
                archive("latest", List.of("sh", "cat", "httpd", "wget", "tar", "gzip", "mv", "rm"), "/bin/busybox"),
                List.of("sh"), 80);
        createRedisImage(engine, "7", List.of(REDIS_SERVER));
    }

    /** Creates {@code redis:7} and {@code redis:7.1} with a shell, which the official images have too. */
    public static void createRedisWithShell(EngineApi engine) {
        for (String tag : List.of("7", "7.1")) {
            engine.importImage("redis", tag,
                    archive(tag, List.of("sh", "grep", "sleep", "tail"), "/bin/busybox", REDIS_SERVER, REDIS_CLI),
                    List.of(REDIS_SERVER), 6379);
        }
    }

    /** Creates {@link #POSTGRES} with the script {@code postgres-image} in this module's directory. */
    public static void createPostgres(EngineApi engine) {
        try {
            engine.importImage("postgres", "17", run(List.of("./postgres-image")),
                    List.of("docker-entrypoint.sh", "postgres"), 5432);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Creates {@code rq:1} with the script {@code rq-image} in this module's directory. */
    public static void createRq(EngineApi engine) {
        List.of("rq", "gunicorn", "nginx").forEach(ThirdPartyTools::packaged);
        try {
            engine.importImage("rq", "1", run(List.of("./rq-image")), List.of("rq", "worker"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Creates {@code rabbitmq:3} with the script {@code rabbitmq-image} in this module's directory. */
    public static void createRabbitMq(EngineApi engine) {
        ThirdPartyTools.packaged("rabbitmq-server");
        try {
            engine.importImage("rabbitmq", "3", run(List.of("./rabbitmq-image")), List.of("rabbitmq-server"), 5672);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Creates {@code etcd:3}. Its programs are linked statically. */
    public static void createEtcd(EngineApi engine) {
        Path programs = ThirdPartyTools.program("etcd").getParent();
        try {
            engine.importImage("etcd", "3",
                    run(List.of("tar", "-C", programs + "/..", "-cf", "-", "bin/etcd", "bin/etcdctl")),
                    List.of("etcd"), 2379);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void createRedisImage(EngineApi engine, String tag, List<String> command) {
        if (!engine.hasImage("redis:" + tag)) {
            engine.importImage("redis", tag, archive(tag, REDIS_SERVER, REDIS_CLI), command, 6379);
        }
    }

    private static ByteString archive(String tag, String... programs) {
        return archive(tag, List.of(), programs);
    }

    /**
     * @param links additional names for the first program, created in {@code /bin}
     */
    private static ByteString archive(String tag, List<String> links, String... programs) {
        try (TestDirectory directory = TestDirectory.create()) {
            Path root = directory.subdirectory("root");
            for (String program : programs) {
                copy(Path.of(program), root);
                for (Path library : libraries(program)) {
                    copy(library, root);
                }
            }
            for (String link : links) {
                Files.createSymbolicLink(root.resolve("bin").resolve(link), Path.of(programs[0]));
            }
            // Gives each tag different content, as two real versions would have.
            Files.writeString(root.resolve("tag"), tag);
            Files.createDirectories(root.resolve("tmp"));
            return run(List.of("tar", "-C", root.toString(), "-cf", "-", "."));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the program's shared libraries, including the dynamic loader. */
    public static List<Path> libraries(String program) throws IOException {
        // ldd exits with 1 for a statically linked program.
        List<String> command = List.of("sh", "-c", "ldd \"$0\" || [ $? = 1 ]", program);
        try (Stream<String> lines = run(command).toStringUtf8().lines()) {
            return lines.map(LIBRARY::matcher).filter(Matcher::find).map(match -> Path.of(match.group(1))).toList();
        }
    }

    private static void copy(Path file, Path root) throws IOException {
        Path target = root.resolve(Path.of("/").relativize(file));
        Files.createDirectories(target.getParent());
        Files.copy(file.toRealPath(), target, StandardCopyOption.REPLACE_EXISTING);
    }

    private static ByteString run(List<String> command) throws IOException {
        Process process = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
        ByteString output = ByteString.readFrom(process.getInputStream());
        try {
            if (process.waitFor() != 0) {
                throw new IOException(String.join(" ", command) + " failed");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException(e);
        }
        return output;
    }
}
