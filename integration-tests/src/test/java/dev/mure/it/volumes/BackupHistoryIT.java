package dev.mure.it.volumes;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.mure.it.SharedCluster;
import dev.mure.it.cluster.CommandWaits;
import dev.mure.it.docker.HostImages;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import dev.mure.lab.RunningCli;
import dev.mure.lab.SystemCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Takes ordinary steps and faults in random order on a real cluster, and checks that no backup is lost or wrong without
 * notice. {@code -Dmure.seed=N} sets the order, and {@code -Dmure.backup.rounds=N} how often each step is taken.
 */
@DisabledIfSystemProperty(named = "mure.docker", matches = "host", disabledReason = "needs two engines")
@Tag("long")
@Tag("volumes")
class BackupHistoryIT {

    private static final long SEED = Long.getLong("mure.seed", 1);
    private static final int ROUNDS = Integer.getInteger("mure.backup.rounds", 1);
    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final int FILE_BYTES = 2 << 20;
    private static final long RESERVE_BYTES = 512L << 20;

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofEngines(ClusterShape.of(1, 2));

    private enum Step {
        WRITE, WIPE, CHANGE_POLICY, REMOVE_STACK, CORRUPT, LOSE_PACK, FILL_DISK, OUTAGE, RESTORE
    }

    /** A line of {@code volume backups}. */
    private record Listed(String id, String location, boolean damaged) {}

    private final MureCli mure = SHARED.get().cli();
    private final Random random = new Random(SEED);
    private final Path file = SHARED.engine("a1").volumePath("data").resolve("file");
    private final Path keeperDisk = SHARED.get().directory().resolve("a2/agent/volumes");
    private final StringBuilder story = new StringBuilder("-Dmure.seed=" + SEED + "\n");
    /** The content of which each snapshot was taken. */
    private final Map<String, ByteString> contents = new HashMap<>();
    /** The last snapshots before a wipe. */
    private final Set<String> beforeWipes = new HashSet<>();
    private List<Listed> listed = List.of();
    /** 0 while the volume has no policy. */
    private int keep;
    private boolean damageDone;

    @Test
    void everySnapshotRestoresOrIsReportedAndNoneIsGoneUnasked(@TempDir Path directory) throws IOException {
        HostImages.createBusybox(SHARED.engine("a1").api());
        S3Server.createSecrets(mure);
        run("node", "update", "--label-add", "db=yes", "a1");
        Files.createDirectories(keeperDisk);
        String _ = SystemCommand.run(List.of("mount", "-t", "tmpfs", "-o", "size=1g", "none", keeperDisk.toString()));
        List<Step> steps = new ArrayList<>();
        for (int round = 0; round < ROUNDS; round++) {
            steps.addAll(List.of(Step.values()));
        }
        Collections.shuffle(steps, random);
        try (S3Server s3 = new S3Server(directory)) {
            deploy(s3);
            write(FILE_BYTES);
            backUp();
            for (Step step : steps) {
                story.append(step).append('\n');
                take(step, s3);
            }
            checkAtTheEnd();
        } catch (AssertionError e) {
            throw new AssertionError(story.toString(), e);
        }
    }

    private void take(Step step, S3Server s3) throws IOException {
        Path repositories = random.nextBoolean() ? keeperDisk : s3.objects();
        switch (step) {
            case WRITE -> write(FILE_BYTES);
            case WIPE -> wipe();
            case CHANGE_POLICY -> deploy(s3);
            case REMOVE_STACK -> {
                run("stack", "rm", "shop");
                keep = 0;
            }
            case CORRUPT, LOSE_PACK -> damage(repositories, step == Step.CORRUPT);
            case FILL_DISK -> backUpOnAFullDisk();
            case OUTAGE -> backUpDuringAnOutage(s3);
            case RESTORE -> restore();
        }
        if (step != Step.FILL_DISK && step != Step.OUTAGE) {
            backUp();
        }
    }

    private void deploy(S3Server s3) {
        keep = 1 + random.nextInt(3);
        story.append("  last=").append(keep).append('\n');
        String stack = """
                services:
                  db:
                    image: bb:1
                    network_mode: none
                    volumes: ["data:/data"]
                    deploy: {placement: {constraints: [node.labels.db==yes]}}
                volumes:
                  data:
                    name: data
                    x-mure:
                      backup-keep: last=%d
                      backup-to: [cluster, "%s"]
                """.formatted(keep, s3.destination());
        mure.withInput(stack)
                .start("stack", "deploy", "--detach=false", "--resolve-image", "never", "-c", "-", "shop")
                .await(TIMEOUT).succeeded();
    }

    private void write(int size) throws IOException {
        byte[] content = new byte[size];
        random.nextBytes(content);
        Files.write(file, content);
    }

    private void wipe() throws IOException {
        Set<String> locations = new HashSet<>();
        for (Listed snapshot : listed) {
            if (locations.add(snapshot.location) && content(snapshot).size() == FILE_BYTES) {
                beforeWipes.add(snapshot.id);
            }
        }
        write(1);
    }

    private void damage(Path repositories, boolean corrupt) throws IOException {
        List<Path> packs;
        try (Stream<Path> files = Files.walk(repositories)) {
            packs = files.filter(path -> path.toString().matches("(?!.*/cache/).*/data/../[0-9a-f]{64}"))
                    .sorted(Comparator.comparingLong(path -> path.toFile().lastModified())).toList();
        }
        Path pack = packs.get((int) (random.nextDouble() * packs.size()));
        story.append("  ").append(pack).append('\n');
        byte[] bytes = Files.readAllBytes(pack);
        bytes[bytes.length / 3] ^= 1;
        Files.delete(pack);
        if (corrupt) {
            Files.write(pack, bytes);
        }
        damageDone = true;
    }

    private void backUpOnAFullDisk() throws IOException {
        Path ballast = keeperDisk.resolve("ballast");
        long size = keeperDisk.toFile().getUsableSpace() - RESERVE_BYTES + 10L * FILE_BYTES;
        String _ = SystemCommand.run(List.of("fallocate", "-l", Long.toString(size), ballast.toString()));
        CliResult result = record(mure.start("volume", "backup", "data"));
        assertThat(result.err()).containsAnyOf("not enough disk space", "is damaged");
        assertThat(result.toString()).containsPattern("saved snapshot .* to http|s3:.* is damaged");
        Files.delete(ballast);
    }

    private void backUpDuringAnOutage(S3Server s3) throws IOException {
        s3.stop();
        RunningCli backup = mure.start("volume", "backup", "data");
        CommandWaits.awaiting("the first attempt has failed").atMost(TIMEOUT)
                .until(() -> mure.run("volume", "inspect", "data").out().contains("\"Waiting\""));
        s3.start();
        requireSuccessOrDamage(record(backup));
    }

    private void backUp() throws IOException {
        requireSuccessOrDamage(record(mure.start("volume", "backup", "data")));
    }

    private void requireSuccessOrDamage(CliResult backup) {
        if (backup.exitCode() != 0) {
            assertThat(damageDone).as("only damage fails a backup: %s", backup).isTrue();
            assertThat(backup.err()).contains("is damaged");
            assertThat(run("volume", "ls")).contains("damaged");
        }
    }

    /** Waits for a backup, notes its snapshots, and checks those that it has removed. */
    private CliResult record(RunningCli backup) throws IOException {
        CliResult result = backup.await(TIMEOUT);
        story.append((result.out() + result.err()).indent(4));
        List<Listed> before = listed;
        listed = list();
        for (Listed snapshot : listed) {
            contents.putIfAbsent(snapshot.id, ByteString.copyFrom(Files.readAllBytes(file)));
        }
        for (Listed old : before) {
            if (listed.stream().noneMatch(snapshot -> snapshot.id.equals(old.id))) {
                // Both lists are newest first.
                long newer = Stream.concat(before.stream().takeWhile(other -> !other.equals(old)),
                        listed.stream().filter(other -> before.stream().noneMatch(known -> known.id.equals(other.id))))
                        .filter(other -> other.location.equals(old.location)).count();
                assertThat(keep > 0 && newer >= keep && !beforeWipes.contains(old.id) && !old.damaged)
                        .as("the policy has given up %s", old).isTrue();
            }
        }
        return result;
    }

    private List<Listed> list() {
        return run("volume", "backups", "--format", "{{.ID}}|{{.Location}}|{{.Verified}}", "data").lines()
                .map(line -> line.split("\\|", -1))
                .map(fields -> new Listed(fields[0], fields[1], fields[2].contains("damaged"))).toList();
    }

    private void restore() throws IOException {
        Listed snapshot = listed.get((int) (random.nextDouble() * listed.size()));
        ByteString current = ByteString.copyFrom(Files.readAllBytes(file));
        CliResult result = mure.start("volume", "restore", "--snapshot", snapshot.id, "data").await(TIMEOUT);
        story.append((result.out() + result.err()).indent(4));
        if (result.exitCode() != 0) {
            assertThat(result.err()).contains("is damaged");
        }
        assertThat(file).hasBinaryContent((result.exitCode() == 0 ? content(snapshot) : current).toByteArray());
    }

    private void checkAtTheEnd() throws IOException {
        story.append(mure.start("volume", "verify", "data").await(TIMEOUT).out());
        listed = list();
        List<Listed> sound = listed.stream().filter(snapshot -> !snapshot.damaged).toList();
        for (Listed snapshot : sound) {
            String copy = "copy-" + snapshot.id;
            run("volume", "restore", "--snapshot", snapshot.id, "--as", copy, "--node", "a1", "data");
            assertThat(SHARED.engine("a1").volumePath(copy).resolve("file"))
                    .hasBinaryContent(content(snapshot).toByteArray());
        }
        assertThat(list()).as("no restore has needed another location").containsAll(sound);

        record(mure.start("volume", "backup", "data")).succeeded();
        if (listed.stream().anyMatch(Listed::damaged)) {
            run("volume", "rm", "--backups", "--damaged", "data");
        }
        assertThat(run("volume", "ls")).doesNotContain("damaged");
        story.append(run("volume", "verify", "data")).append(run("volume", "backups", "data"));
    }

    private ByteString content(Listed snapshot) {
        return Objects.requireNonNull(contents.get(snapshot.id));
    }

    private String run(String... arguments) {
        return mure.start(arguments).await(TIMEOUT).succeeded();
    }
}
