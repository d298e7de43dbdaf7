package dev.mure.cli.command.doctor;

import dev.mure.node.CommandResult;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Checks the programs with which agents move and back up volumes. */
record VolumeToolChecks(PackageManager packages) {

    private static final Pattern VERSION =
            Pattern.compile("(?:rsync +version v?|restic )(\\d{1,4}(?:\\.\\d{1,4}){1,2})");
    private static final String MIN_RSYNC = "3.2.3";
    private static final String MIN_RESTIC = "0.14";
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    List<Diagnosis> check() {
        return List.of(checkRsync(outputOf("rsync", "--version")), checkRestic(outputOf("restic", "version")));
    }

    /** @param output that of {@code rsync --version}; empty if the program is missing */
    Diagnosis checkRsync(String output) {
        Matcher version = VERSION.matcher(output);
        if (!version.find()) {
            return new Diagnosis("rsync", "moves and backups of volumes require it", packages.installCommand("rsync"));
        }
        if (isOlder(version.group(1), MIN_RSYNC)) {
            return new Diagnosis("rsync",
                    "version " + version.group(1) + " is too old for moves and backups of volumes",
                    "install " + MIN_RSYNC + " or newer");
        }
        return Diagnosis.ok("rsync", "version " + version.group(1) + (output.contains("xxh64")
                ? " can move volumes"
                : " lacks xxHash, so moves and backups stop tasks several times longer; install a build that has it"));
    }

    /** Only backup nodes need restic, so its absence is a note. */
    Diagnosis checkRestic(String output) {
        Matcher version = VERSION.matcher(output);
        if (!version.find()) {
            return Diagnosis.ok("restic", "is not installed, so this node can't keep or restore backups; "
                    + packages.installCommand("restic"));
        }
        return Diagnosis.ok("restic", "version " + version.group(1) + (isOlder(version.group(1), MIN_RESTIC)
                ? " is too old, so this node can't keep or restore backups; install " + MIN_RESTIC + " or newer"
                : " can keep backups"));
    }

    private static boolean isOlder(String version, String minimum) {
        return Arrays.compare(numbers(version), numbers(minimum)) < 0;
    }

    private static int[] numbers(String version) {
        return Stream.of(version.split("\\.")).mapToInt(Integer::parseInt).toArray();
    }

    private static String outputOf(String... command) {
        try {
            return CommandResult.run(new ProcessBuilder(command), TIMEOUT).output();
        } catch (IOException | TimeoutException e) {
            return "";
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return "";
        }
    }
}
