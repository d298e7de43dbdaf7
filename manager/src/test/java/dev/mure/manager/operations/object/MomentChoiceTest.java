package dev.mure.manager.operations.object;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.util.Timestamps;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.RepositorySnapshots;
import dev.mure.v1.RestoreVolumeRequest;
import dev.mure.v1.RestoreVolumeResponse;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests restores of web.1's volumes {@code data} and {@code logs}, and of volumes that no node has. */
class MomentChoiceTest {

    private final MoveScenario cluster = new MoveScenario();
    private final Map<String, List<RepositorySnapshots>> listed = new HashMap<>();

    @BeforeEach
    void addASecondVolume() {
        cluster.web.update(spec -> MoveScenario.mount(spec, "logs")).settleFor(12_000);
    }

    /** A snapshot's id is the volume's first letter and its time. Without a group, it has no moment. */
    private void list(String volume, List<String> group, int... seconds) {
        RepositorySnapshots.Builder repository = RepositorySnapshots.newBuilder().setReaderNodeId("n2");
        repository.getLocationBuilder().getDestinationBuilder().setS3("https://s3.test/b");
        for (int second : seconds) {
            repository.addSnapshotsBuilder().setId(volume.substring(0, 1) + second)
                    .setTime(Timestamps.fromSeconds(second)).setMoment(group.isEmpty() ? "" : "m" + second)
                    .addAllGroupVolumes(group);
        }
        listed.put(volume, List.of(repository.build()));
    }

    /** Returns the ids of the snapshots. The words that end in a digit name snapshots, and the others volumes. */
    private String restore(String words) throws RejectedException {
        RestoreVolumeRequest.Builder request = RestoreVolumeRequest.newBuilder();
        for (String word : words.split(" ", -1)) {
            if (word.equals("--alone")) {
                request.setAlone(true);
            } else if (word.equals("--as")) {
                request.setNewVolume("test");
            } else if (word.matches(".*\\d")) {
                request.addFurtherSnapshots(word);
            } else if (request.getVolume().isEmpty()) {
                request.setVolume(word);
            } else {
                request.addFurtherVolumes(word);
            }
        }
        RestoreVolumeResponse response = cluster.decide(new RestoreVolume(request.build(), listed, "r1", "admin"));
        return String.join(" ", Stream.concat(Stream.of(response.getSnapshot().getId()),
                response.getFurtherList().stream().map(further -> further.getSnapshot().getId())).toList());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            data logs       | d2 l2
            data logs d1    | d1 l1
            data logs l1    | d1 l1
            data logs d1 l2 | d1 l2
            data --alone    | d2
            data --as       | d2
            pg wal p1       | p1 w1
            pg wal other    | p2 w2 o7
            data logs other | d2 l2 o7
            """)
    void restores(String request, String snapshots) throws Exception {
        list("data", List.of("data", "logs"), 1, 2);
        list("logs", List.of("data", "logs"), 1, 2);
        list("pg", List.of("pg", "wal"), 1, 2);
        list("wal", List.of("pg", "wal"), 1, 2);
        list("other", List.of(), 7);

        assertThat(restore(request)).isEqualTo(snapshots);
    }

    @ParameterizedTest
    @CsvSource({"data, logs", "pg, wal"})
    void takesNeitherDifferentMomentsNorAnOlderOneNorHalfAGroupUnasked(String first, String second) throws Exception {
        list(first, List.of(first, second), 1, 2, 3);
        list(second, List.of(first, second), 1, 2);
        char a = first.charAt(0);
        char b = second.charAt(0);

        assertThatThrownBy(() -> restore(first + " " + second)).hasMessageContaining("different moments")
                .hasMessageEndingWith("--snapshot " + a + "2 restores all from 1970-01-01T00:00:02Z; --snapshot " + a
                        + "3 --snapshot " + b + "2 restores them as they are");
        assertThatThrownBy(() -> restore(first + " " + second + " " + a + "3"))
                .hasMessageContaining("different moments");
        assertThatThrownBy(() -> restore(first + " " + a + "1"))
                .hasMessageEndingWith("add " + second + " to the command, or add --alone");
        assertThat(restore(first + " " + second + " " + a + "2")).isEqualTo(a + "2 " + b + "2");
    }

    @Test
    void separatePausesInOneSecondAreDifferentMoments() throws Exception {
        list("data", List.of(), 1);
        list("logs", List.of(), 1);

        assertThatThrownBy(() -> restore("data logs"))
                .hasMessageEndingWith("on them: --snapshot d1 --snapshot l1 restores them as they are");
        assertThat(restore("data logs d1 l1")).isEqualTo("d1 l1");
    }

    @Test
    void aVolumeThatTheTaskHasGivenUpIsNotNeeded() throws Exception {
        list("data", List.of("data", "former"), 1);

        assertThat(restore("data")).isEqualTo("d1");
    }
}
