package dev.mure.manager.api.control.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Timestamps;
import dev.mure.manager.api.common.InMemoryManager;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.notifications.NotifiedScenario;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.Cluster;
import dev.mure.v1.Explanation;
import dev.mure.v1.Urgency;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests what the cluster reports after a cron line has run without a passphrase. */
class RefusedBackupTest {

    private final Scenario cluster =
            Scenario.nodes(1).updateCluster(settings -> settings.setTrust(InMemoryManager.TRUST.toClusterTrust()));

    private void record(Decision<?> decision) throws RejectedException {
        Cluster changed = decision.decide(cluster.state(), cluster.now()).mutations().getFirst().getPutCluster();
        cluster.updateCluster(_ -> changed.toBuilder());
    }

    private List<Explanation> explain() {
        return new Explanations(cluster.state(), cluster.now(), ManagerObservations.HEALTHY).all();
    }

    @Test
    void isReportedAndSentUntilABackupSucceeds() throws RejectedException {
        NotifiedScenario notified = new NotifiedScenario(cluster);
        record(new RecordClusterBackup());
        assertThat(explain()).isEmpty();

        record(new RecordRefusedBackup());
        assertThat(explain()).singleElement().returns(Urgency.URGENCY_BROKEN, Explanation::getUrgency)
                .returns("mure swarm backup --passphrase-file PASSPHRASE_FILE FILE", Explanation::getCommand);
        assertThat(notified.run(3_600)).singleElement().asString().matches("PROBLEM .* cluster-backup-refused");

        record(new RecordClusterBackup());
        assertThat(explain()).isEmpty();
        assertThat(notified.run(120)).singleElement().asString().matches("RESOLVED .* cluster-backup-refused");
    }

    @Test
    void endsWithABackupThatAnOlderLeaderHasRecorded() {
        cluster.updateCluster(settings -> settings.setBackupRefusedAt(Timestamps.fromSeconds(1))
                .setBackedUpAt(Timestamps.fromSeconds(2)));

        assertThat(explain()).isEmpty();
    }
}
