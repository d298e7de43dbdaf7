package dev.mure.manager.replication.raft;

import dev.mure.manager.replication.raft.workarounds.PeerTls;
import dev.mure.manager.replication.raft.workarounds.PeerOnlyFilter;

import dev.mure.manager.replication.encryption.DataKeys;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.server.GrpcServices;

/**
 * What a test replaces.
 *
 * @param nanoTime monotonic time
 * @param services looks at incoming calls
 * @param tuning changes Ratis' settings at the end
 * @param keys with which log and snapshots are encrypted
 * @param tls what members show and accept; empty: they talk in clear
 */
record RaftEnvironment(LongSupplier nanoTime, GrpcServices.Customizer services, Consumer<RaftProperties> tuning,
        DataKeys keys, Optional<PeerTls> tls) {

    static RaftEnvironment real(PeerTls tls, DataKeys keys) {
        return new RaftEnvironment(System::nanoTime, new PeerOnlyFilter(tls.removed()), properties -> {}, keys,
                Optional.of(tls));
    }
}
