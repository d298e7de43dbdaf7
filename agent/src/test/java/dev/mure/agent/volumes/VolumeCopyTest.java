package dev.mure.agent.volumes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import dev.mure.agent.files.SelinuxLabel;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.VolumeHost.VolumeUser;
import dev.mure.v1.AgentQuery;
import dev.mure.v1.DescribeTransfer;
import dev.mure.v1.MeasureVolume;
import dev.mure.v1.ServeOrder;
import dev.mure.v1.VolumeMeasured;
import dev.mure.v1.VolumeOrder;
import dev.mure.v1.VolumeResult;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that passes produce an exact copy. A plain {@code rsync --inplace} fails several of these cases silently. */
@Tag("long")
@Tag("volumes")
class VolumeCopyTest extends VolumeTestBase {

    private AgentNode source;
    private AgentNode target;

    @BeforeEach
    void createNodes() throws Exception {
        source = node("source");
        target = node("target");
        source.apply(serve(target));
    }

    private void finishAndCompare(Path data) throws Exception {
        target.succeed(pull(source, true));
        assertThat(describe(target.mirror())).isEqualTo(describe(data));
    }

    /** A mark lies a second in the past, and so covers files that were written before its pass. */
    private static void awaitOlderThanAnyMark(Path file) throws Exception {
        Instant changed = ((FileTime) Files.getAttribute(file, "unix:ctime")).toInstant();
        await().until(() -> Instant.now().isAfter(changed.plusMillis(1100)));
    }

    @Test
    void preservesNamesAndMetadataInTheFirstCopyAndInUpdates() throws Exception {
        Path data = source.fill(VARIED_FILES + "truncate -s 64M holes; echo end >> holes");
        try (ServerSocketChannel socket = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            socket.bind(UnixDomainSocketAddress.of(data.resolve("socket")));
        }
        target.succeed(pull(source, false));
        assertThat(describe(target.mirror())).isEqualTo(describe(data)).contains("./socket s ", "user.colour",
                "system.posix_acl_default", "badM-^?M-~");

        sh(data, """
                find . -type f -size -2 -exec sh -c 'touch -r "$1" ../time; echo two > "$1"; touch -r ../time "$1"' sh {} \\;
                setfattr -n user.colour -v red xattr; setfacl -b acl; chown 5:5 dir/empty; chmod 700 .
                """);
        finishAndCompare(data);
        assertThat(Long.parseLong(sh(target.mirror(), "stat -c %b holes").strip())).isLessThan(1000);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void keepsTheHoleByWhichAFileGrowsAndZeroesOldData(boolean anotherLivePass) throws Exception {
        Path data = source.fill("""
                for name in grown punched emptied 'shrunk and grown'; do head -c 2M /dev/urandom > "$name"; done
                truncate -s 20M grown
                """);
        target.succeed(pull(source, false));
        sh(data, """
                truncate -s 60M grown; echo middle >> grown; truncate -s 100M grown
                fallocate --punch-hole --offset 512K --length 1M punched
                fallocate --punch-hole --offset 1M --length 1M emptied
                truncate -s 1 'shrunk and grown'; truncate -s 100M 'shrunk and grown'
                """);
        if (anotherLivePass) {
            target.succeed(pull(source, false));
        }

        finishAndCompare(data);

        assertThat(Long.parseLong(sh(target.mirror(), "du -sm . | cut -f 1").strip())).isLessThan(12);
    }

    @Test
    void neitherCopiesNorRemovesSelinuxLabels() throws Exception {
        assumeFalse(SelinuxLabel.isNeeded(), "SELinux rejects invented labels");
        source.fill("""
                touch labelled
                setfattr -n security.selinux -v source_t labelled; setfattr -n security.other -v copied labelled
                """);
        target.succeed(pull(source, false));
        sh(target.mirror(), "setfattr -n security.selinux -v target_t .");
        target.succeed(pull(source, true));

        assertThat(sh(target.mirror(), "getfattr -R -d -m - .")).contains("target_t", "copied")
                .doesNotContain("source_t");
    }

    @Test
    void copiesChangesThatKeepTheSizeAndTheTimeOfAFile() throws Exception {
        Path data = source.fill("for f in second restored mapped untouched a; do echo one > $f; done; ln a b");
        try (FileChannel file =
                FileChannel.open(data.resolve("mapped"), StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            MappedByteBuffer mapped = file.map(FileChannel.MapMode.READ_WRITE, 0, 3);
            mapped.put(0, (byte) '1');
            sh(data, "touch -d @1000.1 second");
            awaitOlderThanAnyMark(data.resolve("second"));
            target.succeed(pull(source, false));

            mapped.put(0, (byte) '2');
        }
        sh(data, """
                echo two > second; touch -d @1000.2 second
                touch -r restored ../time; echo two > restored; touch -r ../time restored
                rm b; echo two > b; touch -r a b
                """);
        VolumeResult last = target.succeed(pull(source, true));

        assertThat(describe(target.mirror())).isEqualTo(describe(data));
        assertThat(last.getChangedBytes()).as("all files but one").isEqualTo(5 * 4);
    }

    @Test
    void keepsTheGroupEntryOfAnAclWhenSpecialBitsChange() throws Exception {
        Path data = source.fill("mkdir d e; touch f g; chmod 6750 e f g; setfacl -m u:77:r d e f g");
        target.succeed(pull(source, false));
        sh(data, "chmod +t d; chmod ug-s e f g; echo one > g; mkdir -m 1750 new; setfacl -m u:77:r new");

        finishAndCompare(data);
    }

    @Test
    void copiesADirectoryAgainIfAnotherHasTakenItsPlace() throws Exception {
        Path data = source.fill("for d in current next kept; do mkdir -p $d/sub; echo $d | md5sum > $d/sub/file;"
                + " touch -d @1 $d/sub/file; done");
        awaitOlderThanAnyMark(data.resolve("kept/sub/file"));
        target.succeed(pull(source, false));
        sh(data, "mv current previous; mv next current");

        assertThat(target.succeed(pull(source, true)).getChangedBytes())
                .isEqualTo(2 * Files.size(data.resolve("kept/sub/file")));
        assertThat(describe(target.mirror())).isEqualTo(describe(data));
    }

    @Test
    void breaksHardLinksWhateverTheirNames() throws Exception {
        String names =
                "for name in \"$(printf 'new\\nline')\" \"$(printf 'bad\\377')\" -print '*' 'a\\b' ' %s ' ...; do ";
        Path data = source
                .fill(names + "mkdir \"./$name\"; echo one > \"./$name/a\"; ln \"./$name/a\" \"./$name/$name\"; done");
        target.succeed(pull(source, false));
        sh(data, names + "(cd \"./$name\"; rm \"./$name\"; echo two > \"./$name\"; touch -r a \"./$name\"); done");

        finishAndCompare(data);
    }

    @Test
    void followsChangesOfTypeWithoutWritingThroughALink() throws Exception {
        Path outside = Files.createDirectory(directory.resolve("outside"));
        sh(outside, "echo secret > file; ln file other");
        String before = describe(outside);
        Path data = source.fill("mkdir a d; echo 1 > a/file; echo 1 > b; ln -s " + outside + " c; echo 1 > d/file;"
                + " ln -s " + outside + "/file e; echo 1 > gone");
        target.succeed(pull(source, false));

        sh(data, "rm -r a b c d e gone; echo 2 > a; mkdir b c; echo 2 > b/file; echo 2 > c/file; echo 2 > e;"
                + " ln -s " + outside + " d");
        target.succeed(pull(source, false));

        finishAndCompare(data);
        assertThat(describe(outside)).isEqualTo(before);
    }

    /** The link appears after the source has listed the file, as it could while a task runs. */
    @Test
    void theSourceDoesNotFollowALinkOutOfTheVolume() throws Exception {
        Path outside = Files.createDirectory(directory.resolve("outside"));
        sh(outside, "echo secret > file");
        Path data = source.fill("mkdir dir; echo inside > dir/file");
        target.succeed(pull(source, false));
        sh(data, "echo changed > dir/file");
        wrapRsync(
                "case \"$*\" in *--files-from*) rm -r " + data + "/dir; ln -s " + outside + " " + data + "/dir;; esac");

        var _ = target.execute(pull(source, false));

        assertThat(data.resolve("dir")).isSymbolicLink();
        assertThat(sh(target.mirror(), "grep -r secret . || true")).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"23, false, false", "24, false, true", "24, true, false"})
    void theExitCodeOfTheSourceCounts(int code, boolean last, boolean succeeds) throws Exception {
        source.fill("echo one > file");
        wrapRsync("case \"$*\" in --server*) $REAL \"$@\"; exit " + code + ";; esac");

        assertThat(target.execute(pull(source, last)).getError()).isEqualTo(succeeds
                ? ""
                : "cannot copy volume db from node source: exit code 0 here, and " + code + " on the source");
    }

    private void wrapRsync(String script) throws Exception {
        wrap("rsync", script);
        source.apply(serve(target));
    }

    @Test
    void aWriterThatComesAndGoesFailsTheLastPassOfAMoveAndOfABackup() throws Exception {
        require(InstalledTool.restic(searchPath).problem());
        Path data = source.fill("echo one > file");
        wrapRsync("case \"$*\" in --server*) $REAL \"$@\"; echo two >> " + data + "/file; exit;; esac");
        String error = "node source: volume db changed during its last pass, at ./file: stop what else writes to it";

        assertThat(target.execute(pull(source, true)).getError()).isEqualTo(error);
        source.apply(serve(target, Duration.ofMinutes(1)));
        assertThat(target.execute(backup(source)).getError()).isEqualTo(error);
    }

    @Test
    void withoutATaskABackupSkipsItsCommandUnlessOneStartsMeanwhile() throws Exception {
        require(InstalledTool.restic(searchPath).problem());
        source.fill("echo one > file");
        source.apply(serve(target, Duration.ZERO, "dump"));
        target.succeed(backup(source));

        // A container that could not run the command, as a task that starts later.
        source.host().users.put(VOLUME, List.of(new VolumeUser(new ContainerRef("", "id"), "late", "", false)));
        VolumeResult result = target.execute(backup(source));

        assertThat(result.getError()).contains("in use by container late");
        assertThat(result.getRetryable()).isTrue();
    }

    @Test
    void copiesAllFilesAgainIfTheTargetLostPowerDuringAPass() throws Exception {
        Path data = source.fill("echo one > file");
        awaitOlderThanAnyMark(data.resolve("file"));
        target.succeed(pull(source, false));
        sh(target.mirror(),
                "echo another boot > ../mure-unsynced; head -c 4 /dev/zero > file; touch -r " + data + "/file file");

        finishAndCompare(data);
    }

    @Test
    void aNodeReadsItsOwnVolumeWithoutItsAdvertisedAddress() throws Exception {
        source.fill("echo one > file");
        VolumeOrder.Builder pull = pull(source, false).toBuilder();
        pull.getPullBuilder().getSourceBuilder().clearTrafficAddress();

        source.succeed(pull.build(), serve(source));

        assertThat(source.mirror().resolve("file")).hasContent("one");
    }

    @Test
    void aRecreatedSourceDoesNotEmptyTheMirror() throws Exception {
        source.fill("echo one > file");
        target.succeed(pull(source, false));
        source.apply(order().setServe(ServeOrder.newBuilder().setReaderNodeId("target").setGeneration(1)).build());
        source.host().delete(VOLUME);
        assertThat(target.execute(pull(source, true)).getError())
                .isEqualTo("node source: volume db does not exist on this node");
        source.fill("");

        VolumeResult result = target.execute(pull(source, true));

        assertThat(result.getError()).startsWith("node source: volume db has lost its data");
        assertThat(result.getRetryable()).isFalse();
        assertThat(target.mirror().resolve("file")).hasContent("one");
    }

    @Test
    void movesAnEmptyVolume() throws Exception {
        Path data = source.fill("chown 7:7 .");
        target.succeed(pull(source, false));
        finishAndCompare(data);
    }

    @Test
    void theLastPassRefusesAVolumeThatAContainerUses() throws Exception {
        source.fill("echo one > file");
        source.host().users.put(VOLUME, List.of(new VolumeUser(new ContainerRef("", "id"), "debug", "", false)));
        target.succeed(pull(source, false));

        assertThat(target.execute(pull(source, true)).getError())
                .isEqualTo("node source: volume db is in use by container debug: stop it");
        assertThat(target.execute(adopt()).getError()).contains("incomplete");
    }

    @Test
    void refusesVolumesWithDriverOptions() throws Exception {
        source.fill("");
        source.host().withDriverOptions.add(VOLUME);

        assertThat(target.execute(pull(source, false)).getError()).contains("volume db has a driver or driver options");
    }

    @Test
    void checksTheSpaceBeforeItCopies() throws Exception {
        source.fill("head -c 3000000 /dev/urandom > file");
        target.freeSpace = _ -> 2 << 20;

        assertThat(target.execute(pull(source, false)).getError())
                .endsWith("3 MiB are needed, 2 MiB are free besides the reserve of 512 MiB");
        assertThat(target.mirror()).isEmptyDirectory();
        VolumeMeasured measured = source
                .query(AgentQuery.newBuilder().setMeasureVolume(MeasureVolume.newBuilder().setVolume(VOLUME)))
                .getVolumeMeasured();
        assertThat(measured.getSizeBytes()).isBetween(3_000_000L, 3_100_000L);
        assertThat(measured.getChangingBytes()).isEqualTo(3_000_000);
        assertThat(measured.getFiles()).isEqualTo(1);
    }

    @Test
    void aLaterPassNeedsSpaceOnlyForWhatTheMirrorLacks() throws Exception {
        Path data = source.fill("head -c 3000000 /dev/urandom > file");
        target.succeed(pull(source, false));
        target.freeSpace = _ -> 2 << 20;
        target.succeed(pull(source, false));

        sh(data, "cp file other");

        assertThat(target.execute(pull(source, false)).getError()).contains("3 MiB are needed");
    }

    @Test
    void aFirstBackupHasOneLivePassBeforeItsCommandAndOneAfterIt() throws Exception {
        require(InstalledTool.restic(searchPath).problem());
        awaitOlderThanAnyMark(source.fill("head -c 20M /dev/zero > file").resolve("file"));
        wrapRsync("case \"$*\" in *--ignore-existing*) echo live;; *--delete*) echo last;; esac >> " + directory
                + "/passes");

        target.succeed(backup(source));

        assertThat(Files.readAllLines(directory.resolve("passes"))).containsExactly("live", "live", "last");
    }

    @Test
    void stopsAtTheReserveAndContinuesLater() throws Exception {
        Path data = source.fill("head -c 30000000 /dev/urandom > file; echo one > a");
        wrapRsync("case \"$*\" in --server*|--version) ;; *) test -e " + directory
                + "/fast || set -- --bwlimit=2000 \"$@\";; esac");
        target.freeSpace = mirror -> Files.exists(mirror.resolve("a")) ? 0 : 1L << 40;

        assertThat(target.execute(pull(source, false)).getError()).startsWith("not enough disk space");

        target.freeSpace = _ -> 1L << 40;
        Files.createFile(directory.resolve("fast"));
        sh(data, "touch -r a ../time; echo two > a; touch -r ../time a");
        finishAndCompare(data);
        assertThat(target.query(AgentQuery.newBuilder()
                .setDescribeTransfer(DescribeTransfer.newBuilder().setOperationId(OPERATION))).getTransferProgress()
                .getDoneBytes()).isGreaterThanOrEqualTo(30_000_000);
    }
}
