package dev.mure.agent.traffic.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.net.httpserver.HttpExchange;
import dev.mure.v1.RouteTarget;
import java.io.IOException;
import java.io.OutputStream;
import java.net.http.HttpClient.Version;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests pushes with the host's git, and the ways around HTTP/2 for clients that upload badly with it. */
@Tag("long")
@Tag("domains")
class GitPushTest extends HttpProxyFixture {
    @TempDir
    Path directory;

    private String git(String repository, String... arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of("git", "-C", directory.resolve(repository).toString()));
        for (String setting : List.of("user.name=Ann", "user.email=ann@a.test", "commit.gpgSign=false",
                "core.compression=0", "http.sslVerify=false", "http.proxy=", "http.version=HTTP/2")) {
            command.addAll(List.of("-c", setting));
        }
        command.addAll(List.of(arguments));
        return run(command.toArray(String[]::new));
    }

    /** Runs git's own CGI program. */
    private void serveGit(HttpExchange exchange) throws IOException {
        ProcessBuilder builder = new ProcessBuilder("git", "http-backend");
        builder.environment().putAll(Map.of("GIT_PROJECT_ROOT", directory.toString(), "GIT_HTTP_EXPORT_ALL", "1",
                "REMOTE_USER", "ann", "REQUEST_METHOD", exchange.getRequestMethod(),
                "PATH_INFO", exchange.getRequestURI().getPath(),
                "QUERY_STRING", Objects.requireNonNullElse(exchange.getRequestURI().getQuery(), ""),
                "CONTENT_TYPE", Objects.requireNonNullElse(exchange.getRequestHeaders().getFirst("Content-Type"), "")));
        Process backend = builder.start();
        try (exchange) {
            try (OutputStream input = backend.getOutputStream()) {
                exchange.getRequestBody().transferTo(input);
            }
            String[] response = new String(backend.getInputStream().readAllBytes(), ISO_8859_1).split("\r\n\r\n", 2);
            response[0].lines().map(line -> line.split(": ", 2))
                    .forEach(field -> exchange.getResponseHeaders().add(field[0], field[1]));
            exchange.sendResponseHeaders(200, 0);
            exchange.getResponseBody().write(response[1].getBytes(ISO_8859_1));
        } finally {
            backend.destroy();
        }
    }

    @Test
    void aLargePushArrivesIntact() throws Exception {
        shop.serve(task(local, "git", this::serveGit));
        byte[] content = new byte[8 << 20];
        new Random(1).nextBytes(content);
        git("", "init", "--bare", "server");
        git("", "init", "client");
        Files.write(directory.resolve("client/file"), content);
        git("client", "add", "file");
        git("client", "commit", "-m", "Add a file");

        git("client", "push", "https://localhost:" + shop.httpsPort() + "/server", "HEAD:refs/heads/pushed");

        assertThat(git("server", "rev-parse", "pushed")).isEqualTo(git("client", "rev-parse", "HEAD"));
    }

    /** The faults themselves need a slower network than loopback to appear reliably. */
    @ParameterizedTest
    @CsvSource({
        "git/2.39.5, git-receive-pack, 1.1",
        "git/2.39.5, git-upload-pack,  2",
        "git/2.47.0, git-receive-pack, 2"})
    void onlyAPushByTheGitOfDebian12FallsBackToHttp1(String agent, String service, String version) throws Exception {
        assumeTrue(run("curl", "--version").contains("libcurl/7.88."), "needs the libcurl of Debian 12");
        shop.serve(echoTask(local, "a"));

        assertThat(run("curl", "-sSk", "--noproxy", "*", "-A", agent, "-w", " %{http_version}",
                "https://localhost:" + shop.httpsPort() + "/server/info/refs?service=" + service))
                .isEqualTo("a " + version);
    }

    @Test
    void onePathTurnsHttp2OffForItsName() throws Exception {
        RouteTarget task = echoTask(local, "a");
        shop.serve(task);
        assertThat(send(client(Version.HTTP_2), shop.request("/")).version()).isEqualTo(Version.HTTP_2);

        shop.route.addDomains(shop.domain.clone().setPath("/uploads").setHttp1Only(true));
        shop.serve(task);

        assertThat(send(client(Version.HTTP_2), shop.request("/")).version()).isEqualTo(Version.HTTP_1_1);
    }
}
