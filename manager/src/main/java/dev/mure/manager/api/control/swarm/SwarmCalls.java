package dev.mure.manager.api.control.swarm;

import com.google.protobuf.ByteString;
import dev.mure.manager.api.common.ClusterReads;
import dev.mure.manager.api.common.KnownLeader;
import dev.mure.manager.api.common.StateDigest;
import dev.mure.manager.api.control.ControlMethods;
import dev.mure.manager.api.control.node.LeaveSwarm;
import dev.mure.manager.api.forwarding.LeaderForwarding;
import dev.mure.v1.BackUpClusterResponse;
import dev.mure.v1.Cluster;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.GetClusterResponse;
import dev.mure.v1.LeaveSwarmResponse;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import java.time.InstantSource;

/** Handles the Control API calls for the cluster as a whole and for this manager's membership. */
public final class SwarmCalls implements ControlMethods.Subject {

    private final KnownLeader leadership;
    private final LeaveSwarm departure;
    private final DescribeSwarm status;
    private final ClusterBackups backups;

    public SwarmCalls(ClusterReads reads, KnownLeader leadership, LeaveSwarm departure, DescribeSwarm status) {
        this.leadership = leadership;
        this.departure = departure;
        this.status = status;
        this.backups = new ClusterBackups(reads, InstantSource.system());
    }

    @Override
    public void addTo(ControlMethods methods) {
        methods.read(ControlGrpc.getGetClusterMethod(), (request, state) -> GetClusterResponse.newBuilder()
                .setCluster(shown(state.cluster().orElse(Cluster.getDefaultInstance()), request.getForDocker()))
                .setLeaderId(leadership.leaderId().orElse(""))
                .setAutolock(state.cluster().filter(cluster -> !cluster.getEncryption().getUnlockKey().isEmpty())
                        .isPresent())
                .setTerm(leadership.term())
                .setStateDigest(request.getStateDigest() ? StateDigest.of(state) : ByteString.EMPTY)
                .build());
        methods.write(ControlGrpc.getSetTaskHistoryLimitMethod(),
                request -> new SetTaskHistoryLimit(request.getLimit()));
        methods.answer(ControlGrpc.getGetSwarmStatusMethod(), status::look);
        methods.answer(ControlGrpc.getLeaveSwarmMethod(), request -> {
            departure.leave(request.getForce(), LeaderForwarding.timeLeft());
            return LeaveSwarmResponse.getDefaultInstance();
        });
        methods.add(ControlGrpc.getBackUpClusterMethod(), ServerCalls.asyncServerStreamingCall(
                (request, out) -> backups.open((ServerCallStreamObserver<BackUpClusterResponse>) out)));
    }

    private static Cluster.Builder shown(Cluster cluster, boolean forDocker) {
        Cluster.Builder shown = cluster.toBuilder().clearTrust().clearEncryption();
        return forDocker ? shown : shown.clearSentSettings();
    }
}
