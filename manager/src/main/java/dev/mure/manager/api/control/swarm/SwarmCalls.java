package dev.mure.manager.api.control.swarm;

import com.google.protobuf.ByteString;
import dev.mure.manager.api.common.Caller;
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
import dev.mure.v1.GetSwarmStatusResponse;
import dev.mure.v1.ManagerStatus;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import java.time.InstantSource;

/** Handles the Control API calls for the cluster as a whole and for this manager's membership. */
public final class SwarmCalls implements ControlMethods.MethodGroup {

    private final KnownLeader leadership;
    private final LeaveSwarm leaveSwarm;
    private final DescribeSwarm status;
    private final ClusterBackups backups;

    public SwarmCalls(ClusterReads reads, KnownLeader leadership, LeaveSwarm leaveSwarm, DescribeSwarm status) {
        this.leadership = leadership;
        this.leaveSwarm = leaveSwarm;
        this.status = status;
        this.backups = new ClusterBackups(reads, InstantSource.system());
    }

    /** Keeps what a client needs to check that the leader supports its request. */
    private static GetSwarmStatusResponse onlyFeatureLevels(GetSwarmStatusResponse status) {
        GetSwarmStatusResponse.Builder levels =
                GetSwarmStatusResponse.newBuilder().setFeatureLevel(status.getFeatureLevel());
        for (ManagerStatus manager : status.getManagersList()) {
            levels.addManagersBuilder().setNodeName(manager.getNodeName()).setLeader(manager.getLeader())
                    .setFeatureLevel(manager.getFeatureLevel());
        }
        return levels.build();
    }

    @Override
    public void addTo(ControlMethods methods) {
        methods.read(ControlGrpc.getGetClusterMethod(), (request, state) -> GetClusterResponse.newBuilder()
                .setCluster(redact(state.cluster().orElse(Cluster.getDefaultInstance()), request.getForDocker()))
                .setLeaderId(leadership.leaderId().orElse(""))
                .setAutolock(state.cluster().filter(cluster -> !cluster.getEncryption().getUnlockKey().isEmpty())
                        .isPresent())
                .setTerm(leadership.term())
                .setStateDigest(request.getStateDigest() ? StateDigest.of(state) : ByteString.EMPTY)
                .build());
        methods.write(ControlGrpc.getSetTaskHistoryLimitMethod(),
                request -> new SetTaskHistoryLimit(request.getLimit()));
        methods.unary(ControlGrpc.getGetSwarmStatusMethod(), request -> Caller.current().isDeployer()
                ? onlyFeatureLevels(status.describe(request))
                : status.describe(request));
        methods.unary(ControlGrpc.getLeaveSwarmMethod(), request -> {
            leaveSwarm.requireSelf(request.getNodeId());
            return leaveSwarm.leave(request, LeaderForwarding.timeLeft());
        });
        methods.add(ControlGrpc.getBackUpClusterMethod(), ServerCalls.asyncServerStreamingCall(
                (request, out) -> backups.open((ServerCallStreamObserver<BackUpClusterResponse>) out)));
        methods.write(ControlGrpc.getRecordClusterBackupMethod(), _ -> new RecordClusterBackup());
        methods.write(ControlGrpc.getRecordRefusedBackupMethod(), _ -> new RecordRefusedBackup());
    }

    private static Cluster.Builder redact(Cluster cluster, boolean forDocker) {
        Cluster.Builder redacted = cluster.toBuilder().clearTrust().clearEncryption().clearHistory();
        return forDocker ? redacted : redacted.clearSentSettings().clearImportedSwarmId();
    }
}
