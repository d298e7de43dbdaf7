package dev.mure.manager.replication.raft;

import dev.mure.manager.replication.encryption.DataKeys;
import dev.mure.manager.replication.raft.workarounds.PeerOnlyFilter;
import dev.mure.manager.replication.raft.workarounds.PeerTls;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.server.GrpcServices;

/**
 * The dependencies of a member that tests replace.
 *
 * @param nanoTime monotonic time
 * @param services intercepts incoming calls
 * @param tuning makes final changes to the Ratis properties
 * @param keys the keys that encrypt log and snapshots
 * @param tls the certificates that members present and accept; empty for plaintext
 */
record RaftEnvironment(LongSupplier nanoTime, GrpcServices.Customizer services, Consumer<RaftProperties> tuning,
        DataKeys keys, Optional<PeerTls> tls) {

    static RaftEnvironment production(PeerTls tls, DataKeys keys) {
        return new RaftEnvironment(System::nanoTime, new PeerOnlyFilter(tls.removed()), properties -> {}, keys,
                Optional.of(tls));
    }
}
