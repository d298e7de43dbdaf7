package dev.mure.cli.command.doctor;

import dev.mure.cli.connect.Endpoint;
import dev.mure.client.transport.HttpConnection;
import dev.mure.docker.EngineInfo;
import dev.mure.docker.InvalidFieldException;
import dev.mure.docker.swarm.SwarmResponses;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Checks the host's container engine: that it responds, and the known faults of its version and configuration. */
public final class EngineChecks {

    private static final String SUBJECT = "engine";
    private static final String SOCKET = "/var/run/docker.sock";
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    /** The major version of {@code integration-tests/newer-engine}; docs/install.md names it too. */
    private static final int NEWEST_TESTED = 28;
    /** The releases that introduced and fixed the empty inspection (moby#51629). */
    private static final String INSPECTION_BROKEN = "28";
    private static final String INSPECTION_FIXED = "29.1.2";
    private static final String OLDEST_API = "1.24";
    /** The mark and mask of the agent's {@code MarkRule}. */
    private static final String FIREWALL_MARK = "0x2000000/0x2000000";
    private static final String SNAP_WARNING = "Docker is installed as a snap, which sees only some of this machine's"
            + " directories, so tasks with secrets, configs or bind mounts can fail to start; replace it with the"
            + " package docker.io or docker-ce";

    private final Path root;
    private final Path socket;
    private final Duration timeout;

    /** @param root the root of the host's file system */
    public EngineChecks(Path root) {
        this(root, TIMEOUT);
    }

    EngineChecks(Path root, Duration timeout) {
        this.root = root;
        this.socket = root.resolve(SOCKET.substring(1));
        this.timeout = timeout;
    }

    /** Returns a warning if the engine is a snap; empty if it is not, or does not respond. */
    public Optional<String> snapWarning() {
        return info().filter(EngineInfo::isSnap).map(_ -> SNAP_WARNING);
    }

    List<Diagnosis> check() {
        if (!Files.exists(socket)) {
            return List.of(new Diagnosis(SUBJECT, "there is no container engine at " + SOCKET,
                    new PackageManager(root).installEngine()
                            + "; or run plain processes: 'mure swarm init --runtime process'"));
        }
        String version;
        String minApi;
        boolean isPodman;
        try {
            minApi = get("/version", json -> json.string("MinAPIVersion")).filter(text -> !text.isEmpty())
                    .orElse(OLDEST_API);
            version = get("/version", json -> json.string("Version")).orElse("");
            isPodman = get("/version", EngineInfo::isPodman).orElse(false);
        } catch (IOException e) {
            return List.of(diagnose(e));
        }
        if (version.isEmpty()) {
            return List.of(new Diagnosis(SUBJECT, "the process listening at " + SOCKET + " is not a container engine",
                    "'systemctl status docker' shows whether the engine is running; stop the other process"));
        }
        if (isPodman) {
            return List.of(Diagnosis.note(SUBJECT, "Podman " + version + " responds at " + SOCKET
                    + "; it is not supported, and its node has no networks: use Docker Engine"));
        }
        List<Diagnosis> findings = new ArrayList<>();
        findings.add(Diagnosis.ok(SUBJECT, "version " + version + " responds at " + SOCKET));
        if (!Versions.isOlder(version, Integer.toString(NEWEST_TESTED + 1))) {
            findings.add(Diagnosis.note(SUBJECT,
                    "is newer than any that this version of Mure was tested with (up to " + NEWEST_TESTED + ")"));
        }
        if (Versions.isOlder(OLDEST_API, minApi)) {
            findings.add(Diagnosis.note(SUBJECT,
                    "refuses clients with an API older than " + minApi + ", such as Traefik up to 3.6.0,"
                            + " also at Mure's socket; for those, add \"min-api-version\": \"" + OLDEST_API
                            + "\" to /etc/docker/daemon.json"));
        }
        Optional<EngineInfo> info = info();
        if (info.isPresent()) {
            findings.addAll(knownFaults(version, info.get()));
        } else {
            findings.add(Diagnosis.skipped(SUBJECT, "its configuration, because 'docker info' fails"));
        }
        return List.copyOf(findings);
    }

    private Diagnosis diagnose(IOException failure) {
        if (failure instanceof SocketTimeoutException || failure.getCause() instanceof SocketTimeoutException) {
            return new Diagnosis(SUBJECT, "the engine at " + SOCKET + " does not respond", "systemctl restart docker");
        }
        if (!Files.isWritable(socket)) {
            return new Diagnosis(SUBJECT, "this user has no permission to open " + SOCKET,
                    "run this as root, as the agent does");
        }
        return new Diagnosis(SUBJECT, "no response at " + SOCKET, "systemctl start docker");
    }

    /** Returns only notes, because each fault leaves most services working. */
    private List<Diagnosis> knownFaults(String version, EngineInfo info) {
        List<Diagnosis> notes = new ArrayList<>();
        if (info.isSnap()) {
            notes.add(Diagnosis.note(SUBJECT, SNAP_WARNING));
        }
        if (info.usesContainerdStore() && !Versions.isOlder(version, INSPECTION_BROKEN)
                && Versions.isOlder(version, INSPECTION_FIXED)) {
            notes.add(Diagnosis.note(SUBJECT, "with the containerd image store, this version can report an empty"
                    + " configuration for an image that shares layers with another; " + INSPECTION_FIXED
                    + " fixes that"));
        }
        if (info.usesNftables() && !isConfigured(json -> json.string("bridge-accept-fwmark").equals(FIREWALL_MARK))) {
            notes.add(Diagnosis.note(SUBJECT, "its nftables backend drops connections to published ports of tasks"
                    + " without a network while the agent is down; unless dockerd has the option as a flag, add"
                    + " \"bridge-accept-fwmark\": \"" + FIREWALL_MARK + "\" to /etc/docker/daemon.json and restart"
                    + " the engine"));
        }
        if (isConfigured(json -> json.isTrue("init"))) {
            notes.add(Diagnosis.note(SUBJECT,
                    "gives every task an init process, even with --init=false; if an image needs to be"
                            + " process 1, remove \"init\" from /etc/docker/daemon.json, and give the other services --init"));
        }
        return notes;
    }

    /** Reads the engine's configuration file, because its API does not report all options. */
    private boolean isConfigured(SwarmResponses.Reader<Boolean> option) {
        try {
            return SwarmResponses.parseObject(Files.readString(root.resolve("etc/docker/daemon.json")), option);
        } catch (IOException | InvalidFieldException e) {
            return false;
        }
    }

    private Optional<EngineInfo> info() {
        try {
            return get("/info", EngineInfo::of);
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    /** Returns empty if the response is an error or is malformed. */
    private <T> Optional<T> get(String path, SwarmResponses.Reader<T> reader) throws IOException {
        HttpConnection.Response response = HttpConnection.exchange(new Endpoint.UnixSocket(socket),
                HttpConnection.Request.of("GET", path), timeout);
        if (response.status() != HttpURLConnection.HTTP_OK) {
            return Optional.empty();
        }
        try {
            return Optional.of(SwarmResponses.parseObject(response.text(), reader));
        } catch (InvalidFieldException e) {
            return Optional.empty();
        }
    }
}
