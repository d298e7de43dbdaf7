package dev.mure.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.FakeTime;
import dev.mure.cli.testing.StubHttpManager;
import dev.mure.testing.Fuzz;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Fuzzes the values in complete commands: durations, sizes, percentages, ports, constraints, names, templates and
 * addresses. For any input, an error must be a one-line message and never a stack trace.
 */
@Timeout(600)
@Tag("random")
class CommandLineFuzzTest {

    /** Arguments are separated by spaces; a leading tilde marks a value to fuzz. */
    private static final List<String> COMMANDS = List.of(
            "service create --name ~web --replicas ~3 ~redis:3.0.6 ~redis-server ~--port ~80",
            "service create --update-delay ~1m30s --update-monitor ~500ms --update-parallelism ~25% web:1",
            "service create --update-canary ~1 --update-canary-wait ~10s --update-pause-after ~50% web:1",
            "service create --update-max-failure-ratio ~0.5 --update-failure-action ~rollback --update-order ~auto web:1",
            "service create --limit-cpu ~0.5 --limit-memory ~512MiB --reserve-cpu ~.25 --reserve-memory ~64m web:1",
            "service create --publish ~published=8080,target=80,mode=host,protocol=tcp --publish ~8080:80/udp web:1",
            "service create --constraint ~node.role==worker --constraint ~node.labels.disk!=ssd --label ~a=b web:1",
            "service create --env ~A=1 --env-file ~/nonexistent --hostname ~h --user ~me:us --workdir ~/x web:1",
            "service create --health-cmd ~true --health-interval ~5s --health-retries ~3 --health-timeout ~1s web:1",
            "service create --restart-condition ~on-failure --restart-delay ~5s --restart-max-attempts ~3 web:1",
            "service create --stop-signal ~SIGTERM --stop-grace-period ~10s --mode ~global web:1",
            "service create --network ~name=shop,alias=db --network ~host --endpoint-mode ~dnsrr web:1",
            "network create --subnet ~10.80.0.0/16 --driver ~overlay --scope ~swarm --opt ~a=b ~shop",
            "network ls --filter ~name=shop --format ~'{{.Name}}'", "network inspect ~shop",
            "service update --image ~redis:3.0.7 --args ~'a \"b c\"' --env-rm ~A --label-add ~x=y ~web",
            "service scale ~web=3 ~db=0",
            "service ls --filter ~name=web --format ~'table{{.Name}}\\t{{.Replicas}}'",
            "service ps --filter ~desired-state=running --format ~'{{.Name}} {{.Node}}' ~web",
            "service inspect --format ~'{{.Spec.Name}} {{json.Spec}}' ~web",
            "service rollback ~web", "service rm ~web",
            "rollout pause ~web", "rollout step ~web ~2", "rollout set --parallelism ~2 --delay ~5s ~web",
            "node update --availability ~drain --label-add ~zone=a --label-rm ~b ~m1",
            "node ls --filter ~role=manager --format ~json", "swarm join-token ~worker",
            "swarm client-certificate --role ~admin --valid ~720h ~alice", "swarm client-certificate --revoke ~0123",
            "--host ~unix:///x,tcp://h:1,http://127.0.0.1:1 service ls", "--context ~prod service ls",
            "context create ~prod --host ~unix:///x --description ~text",
            "context update ~prod --host ~unix:///x --description ~text", "context use ~prod", "context rm ~prod",
            "~service ~ls ~--quiet", "help ~service ~create");

    @TempDir
    Path directory;

    private StubHttpManager manager;
    private Map<String, String> variables;

    @BeforeEach
    void open() throws IOException {
        manager = StubHttpManager.onUnixSocket(directory.resolve("s"));
        variables = Map.of("MURE_HOST", manager.address(), "MURE_CONFIG", directory.resolve("config").toString(),
                "MURE_DATA_DIR", directory.resolve("none").toString());
    }

    @Test
    void commands() throws IOException {
        int runsPerCommand = Math.max(1, Fuzz.runs() / COMMANDS.size());
        for (String command : COMMANDS) {
            List<String> tokens = List.of(command.split(" "));
            List<String> values =
                    tokens.stream().filter(token -> token.startsWith("~")).map(token -> token.substring(1))
                            .toList();
            int[] run = {0};
            Fuzz.allowing().fuzzStrings(values, runsPerCommand,
                    value -> assertHandled(withFuzzedValue(tokens, value, run[0]++)));
        }
        manager.close();
    }

    /** Returns the arguments with one marked value replaced by the fuzzed value; the others stay valid. */
    private static String[] withFuzzedValue(List<String> tokens, String value, int run) {
        List<Integer> positions = new ArrayList<>();
        for (int i = 0; i < tokens.size(); i++) {
            if (tokens.get(i).startsWith("~")) {
                positions.add(i);
            }
        }
        int position = positions.get(run % positions.size());
        String[] arguments = new String[tokens.size()];
        for (int i = 0; i < arguments.length; i++) {
            String token = tokens.get(i);
            arguments[i] = i == position ? value : token.startsWith("~") ? token.substring(1) : token;
        }
        return arguments;
    }

    private void assertHandled(String... arguments) {
        CliRun run = CliRun.of(variables, new FakeTime(), arguments);
        assertThat(run.exitCode()).as("%s: %s", List.of(arguments), run.err()).isNotEqualTo(ExitCode.BUG);
        if (run.exitCode() != ExitCode.OK) {
            assertThat(run.err().lines().filter(line -> line.startsWith("\tat "))).as(run.err()).isEmpty();
            assertThat(run.err()).as("%s", List.of(arguments)).startsWith("mure: ");
        }
    }

    /** Context files come from the user's configuration directory or are imported from another user. */
    @Test
    void contextFiles() throws IOException {
        Path certificate = Files.writeString(directory.resolve("pem"), """
                -----BEGIN PRIVATE KEY-----
                AAAA
                -----END PRIVATE KEY-----
                -----BEGIN CERTIFICATE-----
                AAAB
                -----END CERTIFICATE-----
                -----BEGIN CERTIFICATE-----
                AAAC
                -----END CERTIFICATE-----
                """);
        assertThat(CliRun.of(variables, new FakeTime(), "context", "create", "good", "--host", "tcp://h:1", "--cert",
                certificate.toString()).exitCode()).isEqualTo(ExitCode.OK);
        String exported = CliRun.of(variables, new FakeTime(), "context", "export", "good", "-").out();
        Path file = directory.resolve("config/contexts/good.json");
        Path imported = directory.resolve("imported");
        Fuzz.allowing().fuzzStrings(List.of(exported), Fuzz.runs() / 4, text -> {
            Files.write(file, text.getBytes(StandardCharsets.UTF_8));
            assertHandled("context", "ls");
            assertHandled("context", "inspect", "good");
            Files.write(imported, text.getBytes(StandardCharsets.UTF_8));
            assertHandled("context", "import", "other", imported.toString());
            assertHandled("context", "rm", "-f", "other");
        });
        Fuzz.allowing().fuzzStrings(List.of(Files.readString(certificate)), Fuzz.runs() / 4, text -> {
            Files.write(certificate, text.getBytes(StandardCharsets.UTF_8));
            assertHandled("context", "create", "other", "--host", "tcp://h:1", "--cert",
                    certificate.toString());
            assertHandled("context", "rm", "-f", "other");
        });
    }
}
