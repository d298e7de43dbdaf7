package dev.mure.cli.command.importing;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.importing.plan.SwarmInventory;
import dev.mure.cli.command.plan.PlanFlags;
import dev.mure.cli.connect.Endpoint;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.process.TimeSource;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure import}. */
public final class ImportCommand implements Command {

    private static final String UNIX_SCHEME = "unix://";
    private static final Duration DEFAULT_TIMEOUT = Duration.ofMinutes(5);

    @Override
    public CommandSpec spec() {
        return FlagSpecs
                .command("--from ADDRESS [OPTIONS] [SERVICE|STACK...]",
                        "Move the services of a running Docker Swarm to Mure, or back.")
                .value("--from", "ADDRESS", "Engine socket of a swarm manager: unix:///var/run/docker.sock.")
                .plan("Dry run: show what would move and what blocks it.")
                .flag("--back", "Move services back to the swarm, including data written since the import.")
                .flag("--force", "Accept the losses and differences that the plan reports.")
                .flag("--with-registry-auth",
                        "Send your registry credentials from 'docker login' to the nodes.")
                .value("--timeout", "DURATION",
                        "Timeout for each phase: preparing, stopping and starting tasks. Default: 5m.")
                .footer("",
                        "Without arguments, all services move. Services that share a network move together."
                                + " Services that fail to start in Mure are moved back automatically. To resume an"
                                + " interrupted import, run the same command again.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        boolean planOnly = PlanFlags.isPlan(flags);
        TimeSource time = invocation.environment().time();
        StepWaiter waiter = new StepWaiter(timeout(flags), time, invocation.out());
        Endpoint.UnixSocket engine = engineSocket(flags);
        SourceSwarm source = new SourceSwarm(engine, time);
        SwarmInventory swarm = source.read();
        TargetCluster target = new TargetCluster(invocation, resumeOptions(flags, engine));
        ImportRun run = new ImportRun(invocation, new StepExecutor(source, target, swarm, waiter), planOnly);
        return flags.isSet("--back") ? run.rollBack(flags.arguments()) : run.importServices(flags.arguments());
    }

    /** Returns the options with which this run can be repeated from any directory. */
    private static List<String> resumeOptions(Flags flags, Endpoint.UnixSocket engine) {
        List<String> options = new ArrayList<>(List.of("--from", UNIX_SCHEME + engine.path().toAbsolutePath()));
        Stream.of("--force", "--with-registry-auth").filter(flags::isSet).forEach(options::add);
        if (flags.has("--timeout")) {
            options.add("--timeout=" + flags.value("--timeout"));
        }
        return options;
    }

    private static Duration timeout(Flags flags) {
        Duration timeout = flags.has("--timeout") ? flags.duration("--timeout") : DEFAULT_TIMEOUT;
        if (timeout.toSeconds() < 1 || timeout.compareTo(Duration.ofDays(1)) > 0) {
            throw Flags.invalid("--timeout", String.valueOf(flags.value("--timeout")), "a duration from 1s to 24h");
        }
        return timeout;
    }

    /** Parses {@code --from}. There is no default, because {@code DOCKER_HOST} may already point to Mure. */
    private static Endpoint.UnixSocket engineSocket(Flags flags) {
        String from = flags.value("--from");
        if (from == null) {
            throw new CliUsageException(
                    "missing flag: --from, on a manager of the swarm usually unix:///var/run/docker.sock");
        }
        if (!from.startsWith(UNIX_SCHEME) || from.equals(UNIX_SCHEME) || from.indexOf('\0') >= 0) {
            throw Flags.invalid("--from", from, "unix://PATH, the engine's socket on a manager of the swarm");
        }
        return new Endpoint.UnixSocket(Path.of(from.substring(UNIX_SCHEME.length())));
    }
}
