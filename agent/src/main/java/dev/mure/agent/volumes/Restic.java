package dev.mure.agent.volumes;

import dev.mure.agent.runtime.FreeSpace;
import dev.mure.agent.volumes.ResticRunner.OutputReader;
import dev.mure.features.ProtoTime;
import dev.mure.node.DurableFiles;
import dev.mure.v1.VolumeSnapshot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Saves, restores and prunes the snapshots in one repository of a volume. */
final class Restic {

    /** The directory in a snapshot that has the volume's files. */
    static final String DATA = "data";

    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss", Locale.ROOT).withZone(ZoneOffset.UTC);
    private static final Pattern SNAPSHOT_ID = Pattern.compile("snapshot ([0-9a-f]+) saved$");
    private static final Pattern TOTAL_SIZE = Pattern.compile("\"total_size\":([0-9]{1,18})");

    private final ResticRunner runner;
    private final ResticChecks checks;

    record Extraction(VolumeSnapshot snapshot, List<String> options, long neededBytes) {}

    Restic(ResticRunner runner) {
        this.runner = runner;
        checks = new ResticChecks(runner);
    }

    boolean isLocal() {
        return runner.isLocal();
    }

    int number() {
        return runner.number();
    }

    ResticChecks checks() {
        return checks;
    }

    ResticCatalog catalog() {
        return new ResticCatalog(runner);
    }

    /**
     * Saves a directory named {@link #DATA}, in a repository that is created if necessary. Returns the snapshot's id.
     *
     * @param snapshot has the time and the tags
     */
    String backUp(Path data, VolumeSnapshot snapshot) throws IOException, InterruptedException {
        prepare();
        ToolProcess.Check space =
                runner.isLocal() ? () -> runner.settings.requireSpace(runner.directory, 0) : ToolProcess.Check.NONE;
        space.run();
        // With --json, restic 0.14 omits the causes of errors.
        List<String> arguments = new ArrayList<>(List.of("backup", ResticRunner.HOST,
                "--time=" + TIME.format(ProtoTime.toInstant(snapshot.getTime())), DATA));
        SnapshotTags.of(snapshot).forEach(tag -> arguments.add("--tag=" + tag));
        StringBuilder id = new StringBuilder();
        // Restic records the owner and mode of a directory only if it is named from its parent.
        ResticResult saved =
                runner.run(DurableFiles.directoryOf(data), arguments, capture(SNAPSHOT_ID, id), space,
                        Optional.empty());
        if (saved.hasFailed() && !id.isEmpty()) {
            // Restic saves a snapshot even if it could not read all files, and a restore would choose that one.
            var _ = runner.runBriefly("forget", "--quiet", id.toString());
        }
        if (saved.hasFailed() && saved.signOfDamage().isEmpty()
                && runner.failure(saved).is(VolumeException.Kind.PERMANENT)) {
            checks.checkStructure(); // Damage, such as a lost index, may be the reason.
        }
        checks.require(saved);
        return id.toString();
    }

    /** Creates the repository if it is new, and removes stale locks. Those that stay hinder only the pruning. */
    private void prepare() throws IOException, InterruptedException {
        // Each run of restic takes half a second to derive its key.
        if (runner.isLocal() && Files.exists(Path.of(runner.location, "config"))
                && Mirror.isEmpty(Path.of(runner.location, "locks"))) {
            return;
        }
        ResticResult unlocked = runner.unlock();
        if (!unlocked.lacksRepository()) {
            if (unlocked.remainingLock().isEmpty()) {
                checks.require(unlocked);
            }
        } else if (runner.repository.getMustExist()) {
            checks.requirePresent();
        } else {
            checks.require(runner.runBriefly("init"));
        }
    }

    /** Deletes snapshots, and all data that no other needs. */
    void prune(List<VolumeSnapshot> expired) throws IOException, InterruptedException {
        List<String> arguments = new ArrayList<>(expired.isEmpty() ? List.of("prune") : List.of("forget", "--prune"));
        arguments.add("--quiet");
        if (runner.isLocal()) {
            // Restic writes the new packs before it deletes the old ones.
            long room = runner.settings.spaceBeyond(runner.directory, FreeSpace.RESERVE_BYTES / 4);
            arguments.add("--max-repack-size=" + (room >> 10) + "k");
        }
        expired.forEach(snapshot -> arguments.add(snapshot.getId()));
        ResticResult result = runner.run(arguments);
        if (result.mentions("already locked")) {
            // The lock may be that of a backup which was stopped for lack of space.
            ResticResult unlocked = runner.unlock();
            if (unlocked.remainingLock().isPresent()) {
                throw VolumeException.retryable("cannot delete a lock of repository " + runner.location + " ("
                        + runner.hideSecrets(unlocked.remainingLock().get()) + "): allow deletions there");
            }
            result = unlocked.hasFailed() ? result : runner.run(arguments);
        }
        checks.require(result);
    }

    private VolumeSnapshot find(String id) throws IOException, InterruptedException {
        try {
            ResticCatalog.Listing listing = catalog().listing();
            if (listing.failure().isPresent()
                    && listing.snapshots().stream().noneMatch(snapshot -> snapshot.getId().startsWith(id))) {
                throw listing.failure().get();
            }
            return find(listing.snapshots(), id);
        } catch (VolumeException e) {
            if (!e.isRetryable() && runner.repository.getMustExist()) {
                checks.checkStructure(); // Damage may be the reason.
            }
            throw e;
        }
    }

    /** Returns the only snapshot whose id has the prefix. */
    VolumeSnapshot find(List<VolumeSnapshot> snapshots, String id) throws VolumeException {
        List<VolumeSnapshot> found =
                snapshots.stream().filter(snapshot -> !id.isEmpty() && snapshot.getId().startsWith(id)).toList();
        if (found.size() != 1) {
            throw VolumeException.permanent("repository " + runner.location + " has no snapshot " + id);
        }
        return found.getFirst();
    }

    /** Finds a snapshot, and what this version of restic needs to extract it. */
    Extraction planExtraction(String id) throws IOException, InterruptedException {
        StringBuilder help = new StringBuilder();
        checks.require(runner.run(runner.directory, List.of("help", "restore"),
                output -> ToolProcess.readLines(output, help::append),
                ToolProcess.Check.NONE, Optional.of(runner.settings.repositoryTimeout())));
        List<String> options = new ArrayList<>();
        if (help.toString().contains("--exclude-xattr")) {
            // Restic removes the attributes that a snapshot lacks, and SELinux denies that for its label.
            options.add("--exclude-xattr=security.selinux");
        }
        if (help.toString().contains("--sparse")) {
            options.add("--sparse");
            VolumeSnapshot snapshot = find(id);
            return new Extraction(snapshot, options, snapshot.getSizeBytes());
        }
        StringBuilder sizeWithHoles = new StringBuilder("0");
        Future<ResticResult> stats = ToolProcess.background(
                () -> runner.run(runner.directory, List.of("stats", "--json", "--no-lock", "--", id),
                        capture(TOTAL_SIZE, sizeWithHoles), ToolProcess.Check.NONE, Optional.empty()));
        try {
            VolumeSnapshot snapshot = find(id);
            checks.require(ToolProcess.await(stats, ToolProcess.Check.NONE));
            return new Extraction(snapshot, options,
                    Math.max(snapshot.getSizeBytes(), Long.parseLong(sizeWithHoles.toString())));
        } finally {
            stats.cancel(true);
        }
    }

    /** Extracts a snapshot as {@link #DATA} into an existing directory. */
    void restore(Extraction extraction, Path target, ToolProcess.Check check)
            throws IOException, InterruptedException {
        VolumeSnapshot snapshot = extraction.snapshot();
        List<String> arguments =
                new ArrayList<>(List.of("restore", "--no-lock", "--quiet", "--target=" + target, snapshot.getId()));
        arguments.addAll(extraction.options());
        runner.settings.requireSpace(target, extraction.neededBytes());
        ResticResult result = runner.run(target, arguments, OutputReader.DISCARD, check, Optional.empty());
        check.run();
        if (result.hasFailed() && result.mentions("^ignoring error.*ciphertext verification failed$")) {
            // Only reading all data would find this again.
            throw checks.damaged(result.signOfDamage().orElseThrow());
        }
        checks.require(result);
        if (!Files.isDirectory(target.resolve(DATA), LinkOption.NOFOLLOW_LINKS)) {
            throw VolumeException.permanent("snapshot " + snapshot.getId() + " has no directory /" + DATA);
        }
    }

    private static OutputReader capture(Pattern pattern, StringBuilder group) {
        return output -> ToolProcess.readLines(output, line -> {
            Matcher matcher = pattern.matcher(line);
            if (matcher.find()) {
                group.replace(0, group.length(), matcher.group(1));
            }
        });
    }
}
