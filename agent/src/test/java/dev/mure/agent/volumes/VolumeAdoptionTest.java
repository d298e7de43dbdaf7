package dev.mure.agent.volumes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.agent.runtime.VolumeMarker;
import dev.mure.agent.runtime.VolumeMarker.State;
import dev.mure.v1.DeleteRepositoryOrder;
import dev.mure.v1.MarkOrder;
import dev.mure.v1.VolumeOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how a mirror becomes the volume, and what remains of a withdrawn move. */
@Tag("long")
@Tag("volumes")
class VolumeAdoptionTest extends VolumeTestBase {

    private AgentNode source;
    private AgentNode target;
    private Path data;

    @BeforeEach
    void createNodes() throws Exception {
        source = node("source");
        target = node("target");
        source.fill("echo new > file");
        source.apply(serve(target));
        data = target.host().data(VOLUME);
    }

    @Test
    void replacesAPlaceholderAndMarksTheSource() throws Exception {
        VolumeOrder last = pull(source, true);
        target.succeed(last);
        assertThat(VolumeMarker.read(source.host().data(VOLUME)).generation()).isEqualTo(1);
        assertThat(VolumeMarker.read(data).refusal(VOLUME, 0)).isPresent();
        sh(data, "echo image > from-image");
        source.succeed(order().setMark(MarkOrder.newBuilder().setOutdated(true)).build());
        target.restart();
        target.succeed(last);

        assertThat(target.succeed(adopt()).getSetAside()).isFalse();

        assertThat(sh(data, "ls; cat file")).isEqualTo("file\nnew\n");
        assertThat(VolumeMarker.read(data).refusal(VOLUME, 2)).isEmpty();
        target.apply();
        await().until(() -> target.host().names().equals(List.of(VOLUME)));
        source.apply(serve(target));
        assertThat(target.execute(pull(source, false)).getError()).contains("volume db is outdated");
    }

    /** Performs the first steps by hand, as an agent that then crashed has left them. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 4, 5})
    void continuesAfterACrashAndKeepsThePreviousData(int steps) throws Exception {
        target.fill("echo old > file");
        target.succeed(pull(source, true));
        if (steps >= 1) {
            new VolumeMarker(State.ADOPTING, 0, OPERATION, true, Mirror.inode(target.mirror())).write(data);
        }
        if (steps >= 2) {
            target.host().create("db-before", Map.of());
        }
        if (steps >= 3) {
            Files.move(data, target.host().data("db-before"), StandardCopyOption.ATOMIC_MOVE);
        }
        if (steps >= 4) {
            Files.move(target.mirror(), data, StandardCopyOption.ATOMIC_MOVE);
        }
        if (steps >= 5) {
            new VolumeMarker(State.CURRENT, 2, OPERATION, true, 0).write(data);
        }
        target.restart();

        assertThat(target.succeed(adopt()).getSetAside()).isTrue();

        assertThat(data.resolve("file")).hasContent("new");
        assertThat(target.host().data("db-before").resolve("file")).hasContent("old");
        assertThat(VolumeMarker.read(data).refusal(VOLUME, 2)).isEmpty();
    }

    @Test
    void onlyTheExpectedOutdatedCopyBecomesCurrentAgain() throws Exception {
        MarkOrder outdated = MarkOrder.newBuilder().setOutdated(true).build();
        MarkOrder current = MarkOrder.newBuilder().setGeneration(3).setExpectedGeneration(1).build();
        target.succeed(order().setMark(outdated).build());
        assertThat(target.execute(order().setMark(current).build()).getError())
                .startsWith("volume db has lost its data");
        target.fill("echo image > from-image");
        target.succeed(order().setMark(outdated).build());
        assertThat(target.execute(order().setMark(current).build()).getError())
                .startsWith("volume db has lost its data");

        VolumeMarker.of(State.CURRENT, 1).write(data);
        target.succeed(order().setMark(outdated).build());
        assertThat(VolumeMarker.read(data)).isEqualTo(VolumeMarker.of(State.OUTDATED, 1));
        target.succeed(order().setMark(current).build());
        target.succeed(order().setMark(current).build());
        assertThat(VolumeMarker.read(data)).isEqualTo(VolumeMarker.of(State.CURRENT, 3));
    }

    @Test
    void dataWithACorruptMarkerIsSetAside() throws Exception {
        target.fill("echo old > file; echo state= > ../mure-marker");
        target.succeed(pull(source, true));

        assertThat(target.succeed(adopt()).getSetAside()).isTrue();

        assertThat(target.host().data("db-before").resolve("file")).hasContent("old");
        assertThat(VolumeMarker.read(data).refusal(VOLUME, 2)).isEmpty();
    }

    @Test
    void aDirectoryThatCannotBeReplacedIsRefusedBeforeTheCopy() throws Exception {
        target.fill("cd ..; mv _data elsewhere; ln -s elsewhere _data");

        assertThat(target.execute(pull(source, false)).getError()).startsWith(data + " is a symbolic link");
    }

    @Test
    void aPrunedMirrorLeavesTheVolumeAsItIs() throws Exception {
        target.fill("echo old > file");
        target.succeed(pull(source, true));
        target.host().delete(target.host().names().getLast());

        assertThat(target.execute(adopt()).getError())
                .isEqualTo("the copy of volume db on this node is incomplete, or was deleted");
        assertThat(data.resolve("file")).hasContent("old");
        assertThat(VolumeMarker.read(data)).isEqualTo(VolumeMarker.NONE);
    }

    @Test
    void aRestartedAgentDeletesWhatAWithdrawnMoveHasLeft() throws Exception {
        target.host().create("unrelated", Map.of());
        target.succeed(pull(source, false));
        target.host().mounted.add(VOLUME);
        target.restart();

        target.apply();

        await().until(() -> target.host().names().equals(List.of(VOLUME, "unrelated")));
        target.host().mounted.clear();
        await().atMost(TIMEOUT).until(() -> target.host().names().equals(List.of("unrelated")));
    }

    @Test
    void aPlaceholderThatStaysMountedBecomesAnEmptyVolume() throws Exception {
        target.succeed(pull(source, false));
        sh(data, "echo image > from-image");
        target.host().mounted.add(VOLUME);

        target.volumes.leave();

        assertThat(data).isEmptyDirectory();
        assertThat(VolumeMarker.read(data)).isEqualTo(VolumeMarker.NONE);
    }

    @Test
    void aNameCannotLeaveItsDirectory() {
        assertThat(target.execute(order().setVolume("../db")
                .setDeleteRepository(DeleteRepositoryOrder.getDefaultInstance()).build()).getError())
                .isEqualTo("'../db' is not the name of a local volume");
    }
}
