package dev.mure.lab.internal;

import dev.mure.lab.ClusterDirectory;
import dev.mure.lab.LabFailure;
import dev.mure.lab.SystemCommand;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;

/** An ext4 file system on a loop device, which can hang, fail and lose what was not synced. Requires root. */
@Internal
public final class LoopDisk {

    /** EXT4_IOC_SHUTDOWN, without flushing the journal. */
    private static final String SHUT_DOWN =
            "open my $d, '<', $ARGV[0] or die $!; my $flags = pack 'L', 2; ioctl $d, 0x8004587D, $flags or die $!";

    private final Path directory;
    private boolean hung;

    private LoopDisk(Path directory) {
        this.directory = directory;
    }

    /** True if this process can mount one. */
    public static boolean isPossible() {
        try (ClusterDirectory probe = ClusterDirectory.create("mure-disk-")) {
            mount(probe.subdirectory("disk"), 16 << 20);
            return true;
        } catch (LabFailure | UncheckedIOException e) {
            return false;
        }
    }

    /** Mounts a new disk on the directory. Its image is stored next to it. */
    public static LoopDisk mount(Path directory, long bytes) {
        LoopDisk disk = new LoopDisk(directory);
        disk.run("""
                truncate -s %d "$1.img"; mkfs.ext4 -q -m 0 -b 4096 "$1.img"
                mount -o loop "$1.img" "$1"; rmdir "$1/lost+found"; chmod 700 "$1"; sync -f "$1"
                """.formatted(bytes));
        return disk;
    }

    /** Blocks all writes, as stalled network storage does. */
    public void hang() {
        runOnMounted("fsfreeze --freeze \"$1\"");
        hung = true;
    }

    /** Ends a {@link #hang}, if there is one. */
    public void resume() {
        if (hung) {
            hung = false;
            runOnMounted("fsfreeze --unfreeze \"$1\"");
        }
    }

    /** Makes all I/O fail, and discards what was not synced. */
    public void fail() {
        runOnMounted("perl -e \"$2\" \"$1\"");
    }

    /** Mounts what has reached the disk, as after a reboot. The processes that used it must have been killed. */
    public void remount() {
        // A copy, because another mount namespace may keep the failed file system alive.
        runOnMounted("""
                cp --sparse=always "$1.img" "$1.new"; mv "$1.new" "$1.img"
                umount --lazy "$1"; mount -o loop "$1.img" "$1"
                """);
    }

    /** Never acts on the file system that contains the directory. */
    private void runOnMounted(String script) {
        run("mountpoint -q \"$1\"; " + script);
    }

    private void run(String script) {
        SystemCommand.run(List.of("sh", "-ec", script, "sh", directory.toString(), SHUT_DOWN));
    }
}
