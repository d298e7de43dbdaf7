package dev.mure.manager;

import dev.mure.manager.lifecycle.start.LastStart;
import dev.mure.manager.lifecycle.start.ManagerOptions;
import dev.mure.manager.lifecycle.start.StartupException;
import dev.mure.manager.replication.raft.disk.RaftIdentity;
import dev.mure.manager.replication.raft.disk.RaftStartException;
import dev.mure.node.DataDirectory;
import dev.mure.node.StandbyFile;
import dev.mure.trust.CredentialFile;
import dev.mure.trust.Credentials;
import dev.mure.trust.NodeTls;
import dev.mure.trust.grpc.GrpcTls;
import dev.mure.trust.grpc.LeaveCall;
import dev.mure.v1.LeaveClusterRequest;
import java.io.IOException;
import java.io.PrintStream;
import java.security.SecureRandom;
import java.util.List;
import java.util.Optional;

/** Undoes a join that got as far as a certificate, but started no agent and admitted no manager. */
final class AbandonedJoin {

    private AbandonedJoin() {}

    /** Needs no reachable manager, because the cluster does not depend on such a node. */
    static void undo(ManagerOptions options, PrintStream err) throws StartupException, RaftStartException, IOException {
        ManagerDirectory directory = ManagerDirectory.lock(options, new SecureRandom());
        DataDirectory data = directory.data();
        try {
            directory.discardJoinIfFailed();
            if (RaftIdentity.existsIn(data.path()) || data.lock("agent").isEmpty()) {
                throw new StartupException("this node has joined: run 'mure swarm leave' while it is running");
            }
            CredentialFile file = new CredentialFile(data);
            Optional<Credentials> credentials = file.read();
            if (credentials.isPresent() && !options.join().isEmpty() && !notifyAny(options.join(), credentials.get())) {
                err.println("mure manager: no manager could be notified: if 'mure node ls' lists this node, run"
                        + " 'mure node rm " + directory.nodeId() + "' on a manager");
            }
            file.delete();
            new StandbyFile(data).delete();
            LastStart.delete(data);
            data.deleteNodeId();
        } finally {
            directory.restoreOwnership();
        }
    }

    private static boolean notifyAny(List<String> managers, Credentials credentials) throws IOException {
        var tls = GrpcTls.client(new NodeTls(credentials));
        // Twice, because the first call of a process that has just started may time out.
        for (int attempt = 0; attempt < 2 * managers.size(); attempt++) {
            try {
                var _ = LeaveCall.send(tls, managers.get(attempt % managers.size()),
                        LeaveClusterRequest.newBuilder().setEnded(true).build());
                return true;
            } catch (IOException e) {
                // The next manager may respond.
            }
        }
        return false;
    }
}
