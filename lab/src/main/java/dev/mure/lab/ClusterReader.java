package dev.mure.lab;

import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import dev.mure.lab.control.ControlException;
import dev.mure.lab.control.ManagerDoor;
import dev.mure.v1.CertificateRole;
import dev.mure.v1.Consistency;
import dev.mure.v1.GetClusterRequest;
import dev.mure.v1.GetClusterResponse;
import dev.mure.v1.GetJoinTokenRequest;
import dev.mure.v1.GetJoinTokenResponse;
import dev.mure.v1.ListNodesRequest;
import dev.mure.v1.ListNodesResponse;
import dev.mure.v1.ListTasksRequest;
import dev.mure.v1.ListTasksResponse;
import dev.mure.v1.NodeView;
import dev.mure.v1.TaskView;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * The little that it takes to start and watch a cluster, read without gRPC. Asks one manager after the other until one answers. For all else
 * there is {@link LocalCluster#control}.
 */
public final class ClusterReader {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Duration TIMEOUT_WITH_ONE = Duration.ofSeconds(3);

    private final List<ManagerDoor> doors;

    ClusterReader(List<ManagerDoor> doors) {
        this.doors = List.copyOf(doors);
    }

    /** All tasks. */
    public List<TaskView> tasks() {
        return read("ListTasks", ListTasksRequest.getDefaultInstance(), ListTasksResponse.parser()).getTasksList();
    }

    /** All nodes. */
    public List<NodeView> nodes() {
        return read("ListNodes", ListNodesRequest.getDefaultInstance(), ListNodesResponse.parser()).getNodesList();
    }

    /** The cluster as of now. */
    public GetClusterResponse cluster() {
        return read("GetCluster", GetClusterRequest.getDefaultInstance(), GetClusterResponse.parser());
    }

    /** What a machine needs to join in that role. */
    public String joinToken(CertificateRole role) {
        return read("GetJoinToken", GetJoinTokenRequest.newBuilder().setRole(role).build(),
                GetJoinTokenResponse.parser()).getToken();
    }

    /** What a manager has applied, without asking a leader. */
    public GetClusterResponse staleCluster() {
        return read("GetCluster",
                GetClusterRequest.newBuilder().setConsistency(Consistency.CONSISTENCY_STALE).build(),
                GetClusterResponse.parser());
    }

    private <T> T read(String method, MessageLite request, Parser<T> parser) {
        long begun = System.nanoTime();
        while (true) {
            String why = "";
            for (ManagerDoor door : doors) {
                try {
                    return door.call(method, request, parser, TIMEOUT_WITH_ONE);
                } catch (ControlException e) {
                    if (!e.passes()) {
                        throw e;
                    }
                    why = door + ": " + e.getMessage();
                } catch (IOException e) {
                    why = door + ": " + e;
                }
            }
            Polling.pause("an answer to " + method + "; the last try: " + why, begun, TIMEOUT);
        }
    }
}
