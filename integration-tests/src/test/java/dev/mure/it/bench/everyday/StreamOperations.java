package dev.mure.it.bench.everyday;

import dev.mure.it.docker.DockerEngine;
import dev.mure.it.docker.HostImages;
import dev.mure.it.security.SshServer;
import dev.mure.it.traffic.EngineHosts;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureCli;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * Sends a file to a task and back, with {@code exec} and {@code forward}. The client is on the manager's host, and uses
 * its socket or its TLS port. The task and sshd are on another host. Docker's API on Mure has no exec.
 */
final class StreamOperations {

    private static final String MANAGER = "m1";
    private static final String WORKER = "a1";
    private static final int USUAL_MEGABYTES = 100;
    private static final int TLS_PORT = 7443;
    private static final int LOCAL_PORT = 9000;
    private static final int SOURCE_PORT = 80;
    private static final int SINK_PORT = 81;
    /** The task has the file at the same path as the hosts. */
    private static final String SOURCE = "/usr/bin/cat $DATA/file";
    private static final String SINK = "/usr/bin/cksum";

    private final MureCli shell;
    private final Meter mure;
    private final Meter mureOverTls;
    private final Meter docker;
    private final Meter ssh;

    private StreamOperations(ClusterHarness cluster, EngineHosts hosts, SshServer sshd) throws IOException {
        ManagerNode manager = cluster.awaitLeader();
        DockerEngine engine = hosts.engine(WORKER);
        MureCli local = cluster.cli().withWrapper(hosts.network().host(MANAGER).launcher())
                .with("DATA", Files.createDirectory(cluster.directory().resolve("data")).toString())
                .with("DOCKER_HOST", "unix://" + engine.socket())
                .with("SSH", sshd.client() + " -T -o RemoteCommand=none");
        HostImages.createCoreutils(engine.api());
        local.type("""
                mure service create --name db --no-resolve-image --constraint node.hostname==%s \
                --mount type=bind,source=$DATA,target=$DATA coreutils:1 \
                sh -c "nc -ll -p %d -e %s & nc -ll -p %d -e %s & trap exit TERM; wait" &&
                mure swarm client-certificate --role admin -o $DATA/admin.pem admin &&
                mure context create tls --host tcp://%s:%d --cert $DATA/admin.pem
                """.formatted(WORKER, SOURCE_PORT, SOURCE, SINK_PORT, SINK, hosts.network().host(MANAGER).address(),
                TLS_PORT)).succeeded();
        shell = local.with("CONTAINER", local.type("docker ps -q").succeeded().strip())
                .with("ADDRESS", local.type("docker inspect -f '{{range .NetworkSettings.Networks}}{{.IPAddress}}"
                        + "{{end}}' $(docker ps -q)").succeeded().strip());
        Map<String, Long> daemons = Map.of("manager", manager.process().pid(), "agent", cluster.agent(WORKER).pid(),
                "engine", engine.pid());
        mure = new Meter(shell, daemons);
        mureOverTls = new Meter(shell.with("MURE_HOST", "").with("MURE_CONTEXT", "tls"), daemons);
        docker = new Meter(shell, Map.of("engine", engine.pid()));
        ssh = new Meter(shell, Map.of("sshd", sshd.pid()));
    }

    static void measure(Report report) throws IOException {
        EngineHosts hosts = new EngineHosts(MANAGER, WORKER);
        try (ClusterHarness cluster = ClusterHarness.start(new ClusterShape(1, 1, true),
                hosts.start(DockerEngine.Trait.DEFAULT_BRIDGE), hosts.network())) {
            ManagerNode manager = cluster.awaitLeader();
            manager.process().terminate();
            cluster.withFlags(manager, "--http-port", Integer.toString(TLS_PORT)).process().start();
            cluster.awaitReady();
            Path keys = Files.createDirectory(cluster.directory().resolve("ssh"));
            try (SshServer sshd = new SshServer(keys, hosts.network().host(WORKER))) {
                StreamOperations operations = new StreamOperations(cluster, hosts, sshd);
                for (Size size : report.sizes()) {
                    // A round at the larger size takes over a minute.
                    int rounds = size == Size.LARGE ? Math.min(report.warmRounds(), 1) : report.warmRounds();
                    operations.measure(new Report(List.of(size), rounds, report.json()), size.of(USUAL_MEGABYTES));
                }
                report.add("exec_no_data", operations.exec("", SINK + " </dev/null"));
            }
        }
    }

    private void measure(Report report, int megabytes) throws IOException {
        shell.type("head -c " + megabytes + "MB /dev/urandom >$DATA/file && sync $DATA/file").succeeded();
        String size = "_" + megabytes + "_mb";
        report.add("exec_output" + size, exec("", SOURCE + " | " + SINK));
        report.add("exec_input" + size, exec("-i", SINK + " <$DATA/file"));
        String socat = "socat -b 131072 -t 60 - TCP:127.0.0.1:" + LOCAL_PORT;
        report.add("forward_output" + size, forward(SOURCE_PORT, SINK + " </dev/tcp/127.0.0.1/" + LOCAL_PORT));
        report.add("forward_input" + size, forward(SINK_PORT, socat + " <$DATA/file"));
    }

    /** @param command the remote command, followed by the local redirection */
    private Contest exec(String flags, String command) {
        String line = "mure exec " + flags + " db " + command;
        return new Contest().add("mure", () -> mure.run(line)).add("mure_tls", () -> mureOverTls.run(line))
                .add("docker", () -> docker.run("docker exec " + flags + " $CONTAINER " + command))
                .add("ssh", () -> ssh.run("$SSH manager " + command));
    }

    private Contest forward(int port, String client) {
        return new Contest()
                .add("mure", () -> mure.run(withTunnel("mure forward db " + LOCAL_PORT + ":" + port, client)))
                .add("ssh", () -> ssh.run(withTunnel("$SSH -N -o PermitLocalCommand=yes -o LocalCommand=echo -L "
                        + LOCAL_PORT + ":$ADDRESS:" + port + " manager", client)));
    }

    /** Returns a line that starts the tunnel, waits for its first line, runs the client, and stops the tunnel. */
    private static String withTunnel(String tunnel, String client) {
        // ssh can miss a SIGTERM that arrives while it closes a channel.
        return "coproc { exec " + tunnel + "; }; trap 'kill -KILL $COPROC_PID; wait' EXIT; read -u $COPROC && "
                + client;
    }
}
