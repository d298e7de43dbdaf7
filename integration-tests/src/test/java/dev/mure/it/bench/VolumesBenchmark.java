package dev.mure.it.bench;

import com.google.gson.JsonObject;
import dev.mure.it.CommandLineOptions;
import dev.mure.it.cluster.CommandWaits;
import dev.mure.it.cluster.ProcessMemory;
import dev.mure.it.docker.DockerEngine;
import dev.mure.it.docker.HostImages;
import dev.mure.it.volumes.Postgres;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;

/**
 * Moves and backs up the volume of a PostgreSQL server under load, and compares the downtime with that of the same rsync
 * commands typed by hand. One volume has a database of 1 GB, the other a small one and many small files. Requires root.
 */
final class VolumesBenchmark implements Benchmark {

    private static final Duration TIMEOUT = Duration.ofHours(1);
    private static final String VOLUME = "dbdata";
    private static final String FILES = "files";
    private static final int FILES_PER_DIRECTORY = 1000;
    private static final int FILE_BYTES = 4000;
    private static final int MEMORY_FACTOR = 10;

    /**
     * A move by hand: two passes while the server runs, and one between its stop and its start on the other engine. The
     * remote shell is local, but makes rsync send differences as it does to another host.
     */
    private static final String MOVE_BY_HAND = """
            set -e
            printf '#!/bin/sh\\nshift; exec "$@"\\n' >"$WORK/rsh"
            chmod +x "$WORK/rsh"
            copy() {
                rsync -aHAXx --numeric-ids --modify-window=-1 -z --zc=lz4 --blocking-io --rsh "$WORK/rsh" "$@" \\
                    "source:$SOURCE/" "$TARGET/" || [ $? = 24 ]
            }
            update() {
                (cd "$SOURCE" && find . -type f -newerct "@$1" -print0 || true) >"$WORK/changed"
                copy --files-from "$WORK/changed" --from0 --existing --ignore-missing-args --ignore-times --inplace \\
                    --force -B8192
            }
            mark() { echo $(($(date +%s) - 1)); sync --file-system "$SOURCE"; }

            first=$(mark)
            copy --delete --sparse
            second=$(mark)
            update "$first"
            copy --delete --sparse --ignore-existing
            sync --file-system "$TARGET"

            docker --host "$SOURCE_ENGINE" stop --time 60 by-hand
            update "$second"
            copy --delete --sparse
            sync --file-system "$TARGET"
            docker --host "$TARGET_ENGINE" start by-hand
            """;

    @Override
    public List<String> options() {
        return List.of("--rounds", "--files", "--only");
    }

    @Override
    public List<String> flags() {
        return List.of("--no-backups", "--no-moves");
    }

    @Override
    public JsonObject run(CommandLineOptions options) throws IOException, InterruptedException {
        int rounds = options.number("--rounds", 3);
        int files = options.number("--files", 100_000);
        String only = options.choice("--only", "all", "database", "files", "memory");
        boolean backups = !options.has("--no-backups");
        boolean moves = !options.has("--no-moves");
        JsonObject json = new JsonObject();
        if (only.equals("all") || only.equals("database")) {
            try (Setup setup = new Setup(Postgres.ONE_GIGABYTE)) {
                if (moves) {
                    measureMoves(setup, rounds, json, "database_");
                }
                if (backups) {
                    measurePauses(setup, rounds, json, "database_");
                }
            }
        }
        if (only.equals("all") || only.equals("files")) {
            try (Setup setup = new Setup(1)) {
                setup.addFiles(0, files);
                if (moves) {
                    measureMoves(setup, rounds, json, "files_");
                }
                if (backups) {
                    measurePauses(setup, rounds, json, "files_");
                }
            }
        }
        if (only.equals("all") || only.equals("memory")) {
            try (Setup setup = new Setup(1)) {
                measureMemory(setup, files, json);
            }
        }
        return json;
    }

    private static void measureMoves(Setup setup, int rounds, JsonObject json, String prefix) throws IOException {
        Measurements mure = new Measurements();
        Measurements byHand = new Measurements();
        Measurements ratios = new Measurements();
        for (int round = 0; round < rounds; round++) {
            Duration moved = setup.move();
            Duration movedByHand = setup.moveByHand();
            BenchMain.progress(prefix + "downtime: " + moved.toMillis() + " ms, by hand " + movedByHand.toMillis());
            mure.add(moved);
            byHand.add(movedByHand);
            ratios.addRatio(moved, movedByHand);
        }
        mure.describe(json, prefix + "downtime_");
        byHand.describe(json, prefix + "by_hand_");
        json.addProperty(prefix + "downtime_ratio", Measurements.rounded(ratios.median()));
    }

    private static void measurePauses(Setup setup, int rounds, JsonObject json, String prefix) {
        Measurements pauses = new Measurements();
        Measurements durations = new Measurements();
        setup.type("mure volume update --backup-to cluster --backup-max-pause 1m " + VOLUME);
        for (int round = 0; round < rounds; round++) {
            Duration pause = setup.outageDuring(setup.mure, "mure volume backup " + VOLUME);
            BenchMain.progress(prefix + "pause: " + pause.toMillis() + " ms");
            pauses.add(pause);
            durations.add(setup.lastCommand);
        }
        pauses.describe(json, prefix + "pause_");
        durations.describe(json, prefix + "backup_");
        json.addProperty(prefix + "verify_s", setup.time("mure volume verify " + VOLUME).toMillis() / 1000.0);
    }

    /** Both moves go the same way, so that each agent has the same role in both. */
    private static void measureMemory(Setup setup, int files, JsonObject json)
            throws IOException, InterruptedException {
        long source = setup.cluster.agent(setup.holder).pid();
        long target = setup.cluster.agent(setup.otherNode()).pid();
        setup.addFiles(0, files);
        Duration _ = setup.move();
        ProcessMemory sourceBefore = ProcessMemory.afterCollection(source);
        ProcessMemory targetBefore = ProcessMemory.afterCollection(target);
        Duration _ = setup.move();
        setup.addFiles(files, MEMORY_FACTOR * files);
        json.addProperty("many_files_downtime_s", setup.move().toMillis() / 1000.0);
        sourceBefore.describe(json, "source", ProcessMemory.afterCollection(source));
        targetBefore.describe(json, "target", ProcessMemory.afterCollection(target));
    }

    /** Two nodes with their own engines, and a server on one of them. */
    private static final class Setup implements AutoCloseable {

        private final Map<String, DockerEngine> engines =
                Map.of("a1", DockerEngine.start(), "a2", DockerEngine.start());
        private final Postgres postgres = new Postgres();
        private final ClusterHarness cluster;
        private final MureCli mure;
        private String holder;
        /** The duration of the last command whose outage was measured. */
        private Duration lastCommand = Duration.ZERO;
        /** Copies of the small files, newest last. Deleting one file after another takes longer than copying them. */
        private final List<Path> discarded = new ArrayList<>();

        Setup(int scale) {
            engines.values().forEach(engine -> HostImages.createPostgres(engine.api()));
            cluster = ClusterHarness.start(ClusterShape.of(1, 2),
                    new AgentRuntime.Engines(Map.of("a1", engine("a1").socket(), "a2", engine("a2").socket())));
            mure = cluster.cli();
            postgres.createService(mure, "db", VOLUME);
            postgres.createTables(scale);
            holder = cluster.control().tasks("db").getFirst().getNodeName();
        }

        private DockerEngine engine(String node) {
            return Objects.requireNonNull(engines.get(node));
        }

        String otherNode() {
            return holder.equals("a1") ? "a2" : "a1";
        }

        /** Half of each file is random, so that it compresses like ordinary data. */
        void addFiles(int from, int to) throws IOException {
            SplittableRandom random = new SplittableRandom(from);
            byte[] content = new byte[FILE_BYTES];
            for (int i = from; i < to; i++) {
                Path directory = engine(holder).volumePath(VOLUME).resolve(FILES + "/" + i / FILES_PER_DIRECTORY);
                if (i == from || i % FILES_PER_DIRECTORY == 0) {
                    Files.createDirectories(directory);
                }
                random.nextBytes(content);
                System.arraycopy(content, 0, content, FILE_BYTES / 2, FILE_BYTES / 2);
                Files.write(directory.resolve(Integer.toString(i)), content);
            }
        }

        Duration move() throws IOException {
            Duration outage = outageDuring(mure, "mure volume move " + VOLUME + " " + otherNode());
            Path outdated = engine(holder).volumePath(VOLUME);
            holder = otherNode();
            discardFiles(outdated);
            type("mure volume rm --outdated " + VOLUME);
            CommandWaits.awaiting("the outdated copy is gone").atMost(TIMEOUT)
                    .until(() -> !Files.exists(outdated.getParent()));
            return outage;
        }

        private void discardFiles(Path volume) throws IOException {
            if (Files.exists(volume.resolve(FILES))) {
                // The engine's data directory is a mount point, which a rename cannot leave.
                Path parent = Files.createTempDirectory(volume.resolve("../../..").normalize(), "discarded");
                discarded.add(Files.move(volume.resolve(FILES), parent.resolve(FILES), StandardCopyOption.ATOMIC_MOVE));
            }
        }

        /**
         * Stops the service, and moves a copy of its volume with a container that Mure does not know. The target starts
         * with the small files of an earlier copy, which shortens only the first pass.
         */
        Duration moveByHand() throws IOException {
            DockerEngine source = engine(holder);
            DockerEngine target = engine(otherNode());
            type("mure service scale db=0");
            type(createContainer(source, VOLUME) + " && " + createContainer(target, "by-hand") + " && "
                    + docker(source) + " start by-hand");
            postgres.awaitReady();
            if (!discarded.isEmpty()) {
                Files.move(discarded.removeLast(), target.volumePath("by-hand").resolve(FILES));
            }
            Duration outage = outageDuring(mure.with("WORK", cluster.directory().toString())
                    .with("SOURCE", source.volumePath(VOLUME).toString())
                    .with("TARGET", target.volumePath("by-hand").toString())
                    .with("SOURCE_ENGINE", "unix://" + source.socket())
                    .with("TARGET_ENGINE", "unix://" + target.socket()), MOVE_BY_HAND);
            discardFiles(target.volumePath("by-hand"));
            type(docker(source) + " rm by-hand && " + docker(target) + " rm --force by-hand && " + docker(target)
                    + " volume rm by-hand && mure service scale db=1");
            postgres.awaitReady();
            return outage;
        }

        private String createContainer(DockerEngine engine, String volume) {
            return docker(engine) + " create --name by-hand --network host --stop-signal SIGINT --volume " + volume
                    + ":" + Postgres.DATA_DIRECTORY + " " + String.join(" ", postgres.imageAndCommand());
        }

        private static String docker(DockerEngine engine) {
            return "docker --host unix://" + engine.socket();
        }

        Duration outageDuring(MureCli shell, String command) {
            type("sync");
            try (Postgres.Load _ = postgres.startLoad(); OutageProbe probe = new OutageProbe(postgres.port())) {
                CliResult result = shell.startTyping(command).await(TIMEOUT);
                result.succeeded();
                lastCommand = result.took();
                return probe.awaitLongestOutage();
            }
        }

        Duration time(String command) {
            CliResult result = mure.startTyping(command).await(TIMEOUT);
            result.succeeded();
            return result.took();
        }

        void type(String command) {
            mure.startTyping(command).await(TIMEOUT).succeeded();
        }

        @Override
        public void close() throws IOException {
            try {
                discardFiles(engine(holder).volumePath(VOLUME));
                for (Path files : discarded) {
                    mure.with("FILES", files.toString()).startTyping("cd \"$FILES\" && ls | xargs -r -n 1 -P 32 rm -r")
                            .await(TIMEOUT).succeeded();
                }
            } finally {
                cluster.close();
                engines.values().forEach(DockerEngine::close);
            }
        }
    }
}
