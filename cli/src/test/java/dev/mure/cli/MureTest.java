package dev.mure.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.FakeTime;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.v1.Cluster;
import dev.mure.v1.GetClusterResponse;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

class MureTest extends TestWithManager {

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', value = {
        "servce|unknown command 'servce' (did you mean 'service'?); see 'mure --help'",
        "frobnicate|unknown command 'frobnicate'; see 'mure --help'",
        "service creat|unknown command 'creat' (did you mean 'create'?); see 'mure service --help'",
        "ls|unknown command 'ls' (did you mean 'mure service ls' or 'mure stack ls'?); see 'mure --help'",
        "deploy|unknown command 'deploy' (did you mean 'mure stack deploy'?); see 'mure --help'",
        "stack restart|unknown command 'restart' (did you mean 'mure service restart'?); see 'mure stack --help'",
        "service exec|unknown command 'exec' (did you mean 'mure exec'?); see 'mure service --help'",
        "service update --imgae x web|unknown flag: --imgae (did you mean '--image'?); see 'mure service update --help'",
        "stack deploy -f x.yml|unknown flag: -f (did you mean '-c'?); see 'mure stack deploy --help'",
        "service ls --bogus|unknown flag: --bogus; see 'mure service ls --help'",
        "service ls --bogus=1|unknown flag: --bogus; see 'mure service ls --help'",
        "--bogus service ls|unknown flag: --bogus; see 'mure --help'",
        "service ls --host x|unknown flag: --host (it goes before the command: mure --host VALUE COMMAND); see 'mure service ls --help'",
        "service ls extra|unexpected argument \"extra\"; see 'mure service ls --help'",
        "--host foo service ls|invalid address \"foo\" in --host: expected unix://PATH, ssh://USER@HOST or tcp://HOST:PORT; see 'mure service ls --help'",
        "--host|missing value for --host; see 'mure --help'",
        "service ls -q=maybe|invalid value for option '--quiet': 'maybe' is not a boolean; see 'mure service ls --help'",
        "--host unix:///other swarm init|'swarm init' applies to this machine, but --host, MURE_HOST or a context"
                + " selects another manager: remove that setting; see 'mure swarm init --help'",
        "completion tcsh|invalid value \"tcsh\" for the shell: expected bash, zsh, fish or man; see 'mure completion --help'",
        "manager --init|'manager' is a separate program: start it with the launcher bin/mure; see 'mure --help'"
    })
    void reportsAUsageErrorInOneLine(String arguments, String message) {
        assertThat(mure(arguments.split(" ")))
                .isEqualTo(new CliRun(ExitCode.WRONG_USAGE, "", "mure: " + message + "\n"));
        assertThat(manager.requests()).isEmpty();
    }

    @Test
    void listsAllCommands() {
        CliRun help = mure("--help");

        assertThat(help.exitCode()).isEqualTo(ExitCode.OK);
        assertThat(help.out()).startsWith("Usage: mure [--host ADDRESS | --context NAME] COMMAND\n")
                .contains("\n  service     Manage services", "\n  rollout     Manage rolling", "\n  node        ",
                        "\n  manager     Run a manager",
                        "\n  agent       Run an agent",
                        "\n  demo        ");
        assertThat(mure()).isEqualTo(help);
        assertThat(mure("help")).isEqualTo(help);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "service --help|Usage: mure service COMMAND",
        "service|Usage: mure service COMMAND",
        "help service create|Usage: mure service create [OPTIONS] IMAGE [COMMAND] [ARG...]",
        "service create --help|Usage: mure service create [OPTIONS] IMAGE [COMMAND] [ARG...]",
        "service update -h|Usage: mure service update [OPTIONS] SERVICE",
        "service ls --help|Usage: mure service ls [OPTIONS]",
        "service rollback --help|Usage: mure service rollback [OPTIONS] SERVICE",
        "service history --help|Usage: mure service history [OPTIONS] SERVICE",
        "rollout|Usage: mure rollout COMMAND",
        "rollout step --help|Usage: mure rollout step [OPTIONS] SERVICE [N]",
        "rollout set --help|Usage: mure rollout set OPTIONS SERVICE",
        "rollout status --help|'Usage: mure rollout status [OPTIONS] SERVICE|STACK'",
        "node update --help|Usage: mure node update [OPTIONS] NODE",
        "node --help|Usage: mure node COMMAND",
        "manager --help|Usage: mure manager [OPTIONS]",
        "demo --help|Usage: mure demo [OPTIONS]"
    })
    void printsHelp(String arguments, String firstLine) {
        CliRun help = mure(arguments.split(" "));

        assertThat(help.exitCode()).isEqualTo(ExitCode.OK);
        assertThat(help.out()).startsWith(firstLine + "\n");
        assertThat(help.err()).isEmpty();
    }

    @Test
    void everyHelpFitsEightyColumnsWithItsExamplesIntact() {
        assertHelpFits(CommandTree.complete());
    }

    private static void assertHelpFits(CommandLine command) {
        List<String> lines = command.getUsageMessage().lines().toList();
        assertThat(lines).allMatch(line -> line.length() <= 80);
        assertThat(command.getCommandSpec().usageMessage().footer()).filteredOn(line -> line.startsWith(" "))
                .isSubsetOf(lines);
        command.getSubcommands().values().forEach(MureTest::assertHelpFits);
    }

    @Test
    void reportsAnUnreachableManagerInOneLine() {
        CliRun run =
                CliRun.of(Map.of("MURE_DATA_DIR", directory.toString() + "/none"), new FakeTime(), "service", "ls");

        assertThat(run.exitCode()).isEqualTo(ExitCode.UNREACHABLE);
        assertThat(run.out()).isEmpty();
        assertThat(run.err()).hasLineCount(1).startsWith(
                "mure: cannot reach a manager at unix://" + directory + "/none/mure.sock: no such socket; ");
    }

    @Test
    void theHostFlagOverridesTheVariable() {
        manager.respond("GetCluster",
                GetClusterResponse.newBuilder().setCluster(Cluster.newBuilder().setId("c1")).setLeaderId("n1").build());

        CliRun run = CliRun.of(Map.of("MURE_HOST", "unix:///wrong"), new FakeTime(), "--host",
                "unix://" + directory.resolve("none"), "-H",
                manager.address(), "version");

        assertThat(run.exitCode()).isEqualTo(ExitCode.OK);
        assertThat(run.out()).contains("Client:\n Version:       ", "\nCluster:\n ID:            c1\n",
                " Leader:        n1\n");
    }

    @Test
    void printsItsVersionWithoutAManager() {
        assertThat(CliRun.of(Map.of(), new FakeTime(), "--version").out()).matches("mure .+\n");
        assertThat(manager.requests()).isEmpty();
    }

    @Test
    void versionPrintsTheClientAndFailsIfTheClusterIsUnreachable() {
        CliRun run = CliRun.of(Map.of("MURE_HOST", "unix:///none"), new FakeTime(), "version");

        assertThat(run.out()).startsWith("Client:\n");
        assertThat(run.err()).startsWith("mure: cannot reach a manager").containsOnlyOnce("\n");
        assertThat(run.exitCode()).isEqualTo(ExitCode.UNREACHABLE);
    }

    @Test
    void completesCommandsAndFlags() {
        assertThat(mure("completion", "bash").out())
                .contains("--update-parallelism", "--rollback-order", "_picocli_mure_service_create", "scale",
                        "_picocli_mure_rollout_promote", "_picocli_mure_service_history", "_picocli_mure_node_update");
    }

    @Test
    void generatesFishCompletionAndAManPage() {
        assertThat(mure("completion", "fish").out()).contains(
                "complete -c mure -n '__fish_seen_subcommand_from service; and __fish_seen_subcommand_from create'"
                        + " -l name -r -d 'Name of the service; generated if omitted.'\n");
        assertThat(mure("completion", "man").out()).startsWith(".TH MURE 1 ")
                .contains(".SS mure service rollback ", "\\fB\\-\\-update\\-parallelism\\fR")
                .doesNotContainPattern("(?m)^\\.[a-z]");
    }

    @Test
    void reportsAnUnparsableResponseAsABug() {
        manager.respond("ListServices", (out, _) -> out.write(
                "HTTP/1.1 200 OK\r\nContent-Type: application/proto\r\nContent-Length: 2\r\n\r\n\n\u0005".getBytes(
                        java.nio.charset.StandardCharsets.ISO_8859_1)));

        CliRun run = mure("service", "ls");

        assertThat(run.exitCode()).isEqualTo(ExitCode.BUG);
        assertThat(run.err()).startsWith("mure: cannot parse the response to ListServices: ").containsOnlyOnce("\n");
    }
}
