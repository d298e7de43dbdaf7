package dev.mure.cli.command.volume;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Timestamp;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.StubHttpManager;
import dev.mure.v1.GetSwarmStatusResponse;
import dev.mure.v1.Label;
import dev.mure.v1.ListVolumesResponse;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NodeState;
import dev.mure.v1.ReleaseVolumeRequest;
import dev.mure.v1.ReleaseVolumeResponse;
import dev.mure.v1.RemoveVolumeResponse;
import dev.mure.v1.VolumeNode;
import dev.mure.v1.VolumeView;
import java.io.IOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class VolumeCommandsTest {

    private static final VolumeNode READY = VolumeNode.newBuilder().setId("a1").setName("n1")
            .setState(NodeState.NODE_STATE_READY).addUsers("db.1").build();
    private static final VolumeNode DOWN = VolumeNode.newBuilder().setId("a2").setName("n2")
            .setState(NodeState.NODE_STATE_DOWN).addUsers("db.2").addUsers("job.1").build();
    private static final VolumeNode DELETING = VolumeNode.newBuilder().setId("a1").setName("n1")
            .setState(NodeState.NODE_STATE_READY).setDeleting(true).setError("volume is in use").build();

    private StubHttpManager manager;

    @BeforeEach
    void start() throws IOException {
        manager = StubHttpManager.onTcp();
        manager.respond("ListVolumes", ListVolumesResponse.newBuilder()
                .addVolumes(volume("dbdata").addNodes(READY).addNodes(DOWN))
                .addVolumes(volume("old").addNodes(DELETING))
                .build());
    }

    @AfterEach
    void stop() throws IOException {
        manager.close();
    }

    private static VolumeView.Builder volume(String name) {
        VolumeView.Builder view = VolumeView.newBuilder();
        NamedObject.Builder volume = view.getVolumeBuilder().setName(name)
                .addLabels(Label.newBuilder().setKey("for").setValue(name));
        volume.getMetaBuilder().setCreatedAt(Timestamp.newBuilder().setSeconds(1_700_000_000));
        return view;
    }

    @Test
    void listsARowForEachNode() {
        assertThat(CliRun.of(manager, "volume", "ls").out()).isEqualTo("""
                DRIVER    VOLUME NAME   NODE      USED BY       BACKUP    STATUS
                local     dbdata        n1        db.1          never    \s
                local     dbdata        n2        db.2, job.1   never     node is down
                local     old           n1                      never     being removed: volume is in use
                """);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {"-q | dbdata,old", "-q -f dangling=true | old", "-q -f node=n2 | dbdata",
        "-q -f label=for=old | old", "-q -f name=bda | dbdata", "-q -f driver=nfs | ''",
        "-f node=n2 --format {{.Name}}@{{.Node}} | dbdata@n2"})
    void appliesFiltersAndFormat(String flags, String lines) {
        assertThat(CliRun.of(manager, ("volume ls " + flags).split(" ")).out().strip().replace("\n", ","))
                .isEqualTo(lines);
    }

    @Test
    void inspectsInDockersFormat() {
        CliRun run = CliRun.of(manager, "volume", "inspect", "dbdata", "none", "--format", "json");
        assertThat(run.out()).isEqualTo("[{\"CreatedAt\":\"2023-11-14T22:13:20Z\",\"Driver\":\"local\","
                + "\"Labels\":{\"for\":\"dbdata\"},\"Name\":\"dbdata\",\"Options\":{},\"Scope\":\"local\",\"Nodes\":["
                + "{\"ID\":\"a1\",\"Hostname\":\"n1\",\"State\":\"ready\",\"UsedBy\":[\"db.1\"]},"
                + "{\"ID\":\"a2\",\"Hostname\":\"n2\",\"State\":\"down\",\"UsedBy\":[\"db.2\",\"job.1\"],"
                + "\"Status\":\"node is down\"}]}]\n");
        assertThat(run.err()).isEqualTo("mure: no such volume: none\n");
        assertThat(run.exitCode()).isEqualTo(ExitCode.FAILURE);
    }

    @Test
    void removeListsNodesWhereDeletionIsPending() {
        manager.respond("RemoveVolume", RemoveVolumeResponse.newBuilder().addAwaitedNodes("n2").build());
        assertThat(CliRun.of(manager, "volume", "rm", "dbdata"))
                .isEqualTo(
                        new CliRun(ExitCode.OK, "dbdata\n",
                                "mure: dbdata remains on n2 (down), and will be deleted once the node is back\n"));
    }

    @Test
    void forcedRemoveIgnoresAMissingVolume() {
        manager.reject("RemoveVolume", 404, "not_found", "no such volume: x");
        assertThat(CliRun.of(manager, "volume", "rm", "x"))
                .isEqualTo(new CliRun(ExitCode.FAILURE, "", "mure: no such volume: x\n"));
        assertThat(CliRun.of(manager, "volume", "rm", "-f", "x")).isEqualTo(new CliRun(ExitCode.OK, "", ""));
    }

    @Test
    void releasesAVolume() {
        manager.respond("ReleaseVolume", ReleaseVolumeResponse.getDefaultInstance());
        assertThat(CliRun.of(manager, "volume", "release", "dbdata"))
                .isEqualTo(new CliRun(ExitCode.OK, "dbdata\n", ""));
    }

    @Test
    void releasesADirectoryForOneService() throws IOException {
        manager.respond("ReleaseVolume", ReleaseVolumeResponse.getDefaultInstance())
                .respond("GetSwarmStatus", GetSwarmStatusResponse.getDefaultInstance());

        assertThat(CliRun.of(manager, "volume", "release", "--service", "dump", "/srv/db"))
                .isEqualTo(new CliRun(ExitCode.OK, "/srv/db\n", ""));

        assertThat(ReleaseVolumeRequest.parseFrom(manager.bodies("ReleaseVolume").getFirst()))
                .returns("dump", ReleaseVolumeRequest::getService).returns("/srv/db", ReleaseVolumeRequest::getName);
    }
}
