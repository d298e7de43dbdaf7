package dev.mure.manager.planning.explain.cluster;

import com.google.protobuf.util.Timestamps;
import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Cluster;
import dev.mure.v1.Urgency;
import java.util.List;
import java.util.Optional;

/** Describes backups of the cluster that have stopped. */
public final class ClusterBackupCauses {

    private ClusterBackupCauses() {}

    public static Optional<Cause> of(ClusterState state) {
        return state.cluster().filter(ClusterBackupCauses::wasRefused)
                .map(cluster -> new Cause(ProblemKind.CLUSTER_BACKUP_REFUSED, Urgency.URGENCY_BROKEN,
                        "its last backup was not taken, because 'mure swarm backup' had no passphrase",
                        () -> new Advice("add --passphrase-file or --plaintext to the cron line or script, and take a"
                                + " backup now", "mure swarm backup --passphrase-file PASSPHRASE_FILE FILE"))
                        .addDetails(() -> List.of("with --plaintext, the file shows all secrets to whoever reads it")));
    }

    private static boolean wasRefused(Cluster cluster) {
        return cluster.hasBackupRefusedAt()
                && Timestamps.compare(cluster.getBackupRefusedAt(), cluster.getBackedUpAt()) >= 0;
    }
}
