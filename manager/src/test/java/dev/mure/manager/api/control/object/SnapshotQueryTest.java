package dev.mure.manager.api.control.object;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.mure.manager.api.common.AgentQueries;
import dev.mure.manager.api.common.ReconnectGrace;
import dev.mure.manager.operations.object.MoveScenario;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.storage.backups.BackupRecords;
import dev.mure.v1.AgentResponse;
import dev.mure.v1.BackupDestination;
import dev.mure.v1.FileVersion;
import dev.mure.v1.NamedObject;
import dev.mure.v1.RepositorySnapshots;
import dev.mure.v1.VolumeBackups;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SnapshotQueryTest {

    private static final BackupDestination S3 = BackupDestination.newBuilder().setS3("https://s3.test/b")
            .setCredentialsSecret("key").setPasswordSecret("pw").build();

    private final Scenario cluster = new MoveScenario().web;
    private final List<String> passwords = new CopyOnWriteArrayList<>();

    @BeforeEach
    void createSecrets() {
        Map.of("key", "AWS_ACCESS_KEY_ID=id\nAWS_SECRET_ACCESS_KEY=key", "pw", "mine").forEach(
                (name, text) -> cluster.put(NamedObject.newBuilder().setId(name).setName(name)
                        .setSecret(FileVersion.newBuilder().setData(ByteString.copyFromUtf8(text))).build()));
    }

    private SnapshotQuery query(AgentQueries agents) {
        return new SnapshotQuery(agents, new ReconnectGrace(cluster::state), cluster.state(), Duration.ofSeconds(30));
    }

    private List<RepositorySnapshots> list(Optional<BackupDestination> from) throws Exception {
        AgentQueries agents = (_, query, _) -> {
            passwords.add(query.getListSnapshots().getRepository().getPassword());
            AgentResponse.Builder response = AgentResponse.newBuilder();
            response.getSnapshotsListedBuilder().addSnapshotsBuilder().setId("snapshot");
            return response.build();
        };
        return query(agents).list("data", from);
    }

    @Test
    void aNewClusterNeedsOnlyTheAddressAndTwoSecrets() throws Exception {
        assertThatThrownBy(() -> list(Optional.empty())).hasMessageContaining("add --from s3=");
        assertThat(list(Optional.of(S3)).getFirst().getSnapshotsList()).hasSize(1);
        assertThat(passwords).containsExactly("mine");
    }

    @Test
    void aListingOutlastsTheAgentsSession() throws Exception {
        AtomicInteger queries = new AtomicInteger();
        AgentQueries agents = (_, _, _) -> {
            if (queries.incrementAndGet() == 1) {
                throw Status.UNAVAILABLE.asException();
            }
            return AgentResponse.getDefaultInstance();
        };

        assertThat(query(agents).list("data", Optional.of(S3)))
                .extracting(RepositorySnapshots::getError).containsExactly("");
    }

    @Test
    void aSuccessorHasItsOwnError() throws Exception {
        AgentResponse.Builder response = AgentResponse.newBuilder().setError("denied");
        response.getSnapshotsListedBuilder().setFailedSuccessor(2).addSnapshotsBuilder().setRepositoryNumber(1);

        assertThat(query((_, _, _) -> response.build()).list("data", Optional.of(S3)))
                .map(listed -> listed.getLocation().getRepositoryNumber() + listed.getError())
                .containsExactly("0", "1", "2denied");
    }

    @Test
    void listsEveryKnownRepositoryThatCanBeRead() throws Exception {
        NamedObject.Builder record = BackupRecords.findOrCreate(cluster.state(), "data").toBuilder();
        VolumeBackups.Builder backups = record.getVolumeBackupsBuilder().setPassword("generated");
        backups.addLocationsBuilder().setNodeId("n2");
        backups.addLocationsBuilder().setNodeId("n3");
        backups.getPolicyBuilder().addDestinations(S3);
        cluster.put(record.build()).nodeDown("n2");
        List<RepositorySnapshots> repositories = list(Optional.empty());
        assertThat(repositories).extracting(RepositorySnapshots::getError).containsExactly("n2 is down", "", "");
        assertThat(passwords).containsExactlyInAnyOrder("generated", "mine");
        assertThat(repositories.toString()).doesNotContain("generated", "mine");
    }
}
