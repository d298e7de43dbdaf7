package dev.mure.cli.command.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.v1.RemoveNodeRequest;
import dev.mure.v1.RemoveNodeResponse;
import dev.mure.v1.SoleCopy;
import dev.mure.v1.VolumeGone;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class NodeRemoveTest extends TestWithManager {

    @Test
    void removesEachNodeAndReportsFailures() throws IOException {
        manager.respond("RemoveNode", RemoveNodeResponse.newBuilder().setId("id1").build())
                .reject("RemoveNode", 400, "failed_precondition", "node id2 is not down and can't be removed")
                .reject("RemoveNode", 404, "not_found", "node n3 not found");
        assertThat(mure("node", "rm", "--force", "n1", "n2", "n3")).isEqualTo(new CliRun(ExitCode.FAILURE, "n1\n", """
                mure: node id2 is not down and can't be removed
                mure: no such node: n3
                """));
        RemoveNodeRequest first = RemoveNodeRequest.parseFrom(manager.bodies("RemoveNode").getFirst());
        assertThat(first.getNode()).isEqualTo("n1");
        assertThat(first.getForce()).isTrue();
        assertThat(first.getRequest().getId()).isNotEmpty();
    }

    @Test
    void warnsOfVolumesLostWithTheNode() throws IOException {
        RemoveNodeResponse response = RemoveNodeResponse.newBuilder()
                .addVolumes(VolumeGone.newBuilder().setName("dbdata").addUsers("db.1"))
                .addVolumes(VolumeGone.newBuilder().setName("old"))
                .build();
        manager.respond("RemoveNode", response).respond("RemoveNode", response);
        assertThat(mure("node", "rm", "n1")).isEqualTo(new CliRun(ExitCode.OK, "n1\n", """
                mure: volume dbdata was lost with n1, with the data of db.1; 'mure volume release dbdata' lets it start empty elsewhere
                mure: volume old was lost with n1
                """));
        assertThat(mure("node", "rm", "--release-volumes", "n1").err())
                .startsWith("mure: volume dbdata was lost with n1; db.1 may start with an empty one elsewhere\n");
        assertThat(RemoveNodeRequest.parseFrom(manager.bodies("RemoveNode").getLast()).getReleaseVolumes()).isTrue();
    }

    @Test
    void pointsToWhatIsLeftOfALostVolume() {
        manager.respond("RemoveNode", RemoveNodeResponse.newBuilder()
                .addVolumes(VolumeGone.newBuilder().setName("a").setBackedUp(true).setOutdatedNode("n2"))
                .addVolumes(VolumeGone.newBuilder().setName("b").setOutdatedNode("n2")).build());
        assertThat(mure("node", "rm", "n1").err()).isEqualTo("""
        mure: volume a was lost with n1; 'mure volume restore a' restores its newest backup
        mure: volume b was lost with n1; 'mure volume move --use-outdated b n2' returns to the outdated copy there
        """);
    }

    @Test
    void restoresTheVolumesOfATaskWithOneCommand() {
        manager.respond("RemoveNode", RemoveNodeResponse.newBuilder()
                .addVolumes(VolumeGone.newBuilder().setName("a").setBackedUp(true).addUsers("db.1"))
                .addVolumes(VolumeGone.newBuilder().setName("b").setBackedUp(true).addUsers("db.1"))
                .addVolumes(VolumeGone.newBuilder().setName("c").setBackedUp(true).addUsers("web.1")).build());
        assertThat(mure("node", "rm", "n1").err().lines().map(line -> line.split("'", -1)[1]))
                .containsExactly("mure volume restore a b", "mure volume restore a b", "mure volume restore c");
    }

    @Test
    void namesLostBackupsAndImages() {
        manager.respond("RemoveNode", RemoveNodeResponse.newBuilder().addLostBackups("a")
                .addLost(SoleCopy.newBuilder().setKind(SoleCopy.Kind.BACKUPS).setName("a"))
                .addLost(SoleCopy.newBuilder().setKind(SoleCopy.Kind.IMAGE).setDescription("image web:1")).build());

        assertThat(mure("node", "rm", "n1")).isEqualTo(new CliRun(ExitCode.OK, "n1\n", """
                mure: the backups of volume a on n1 were lost with it; 'mure volume ls' shows its newest backup
                mure: image web:1 was lost with n1
                """));
    }

    @Test
    void requiresANode() {
        assertThat(mure("node", "rm").exitCode()).isEqualTo(ExitCode.WRONG_USAGE);
    }
}
