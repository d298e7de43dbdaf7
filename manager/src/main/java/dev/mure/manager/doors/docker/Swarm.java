package dev.mure.manager.doors.docker;

import com.google.protobuf.Duration;
import dev.mure.docker.DockerText;
import dev.mure.docker.Fields;
import dev.mure.docker.InvalidFieldException;
import dev.mure.node.template.Document;
import dev.mure.v1.CertificateRole;
import dev.mure.v1.Cluster;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.GetClusterRequest;
import dev.mure.v1.GetClusterResponse;
import dev.mure.v1.GetJoinTokenRequest;
import dev.mure.v1.GetRootRequest;
import dev.mure.v1.GetSwarmStatusRequest;
import dev.mure.v1.GetUnlockKeyRequest;
import dev.mure.v1.RootView;
import dev.mure.v1.RotateJoinTokenRequest;
import dev.mure.v1.RotateUnlockKeyRequest;
import dev.mure.v1.SetAutolockRequest;
import dev.mure.v1.SetCertificateLifetimeRequest;
import dev.mure.v1.SetTaskHistoryLimitRequest;
import java.util.List;
import java.util.Map;

/** {@code docker swarm}: what is asked of one that is there. Who joins or leaves does so with {@code mure swarm}. */
final class Swarm {

    private final Requests requests;

    Swarm(Requests requests) {
        this.requests = requests;
    }

    void addTo(Routes routes) {
        routes.add("GET", "swarm", Swarm::inspect)
                .add("POST", "swarm/update", this::update)
                .add("GET", "swarm/unlockkey",
                        request -> DockerAnswer.json(new Document().put("UnlockKey", unlockKey(request))));
        for (String command : List.of("init", "join", "leave", "unlock")) {
            routes.add("POST", "swarm/" + command, _ -> {
                throw new DockerFault(501, "this swarm is Mure's: use 'mure swarm " + command + "' on the node");
            });
        }
    }

    private static DockerAnswer inspect(DockerRequest request) throws DockerFault {
        Document document = document(request);
        try {
            document.put("JoinTokens", new Document()
                    .put("Worker", token(request, CertificateRole.CERTIFICATE_ROLE_WORKER))
                    .put("Manager", token(request, CertificateRole.CERTIFICATE_ROLE_MANAGER)));
        } catch (DockerFault e) {
            if (e.status() != 403) {
                throw e;
            }
            // Who may only look is not told how to join.
        }
        return DockerAnswer.json(document);
    }

    private static String token(DockerRequest request, CertificateRole role) throws DockerFault {
        return request.call(ControlGrpc.getGetJoinTokenMethod(), GetJoinTokenRequest.newBuilder().setRole(role).build())
                .getToken();
    }

    private static String unlockKey(DockerRequest request) throws DockerFault {
        return request.call(ControlGrpc.getGetUnlockKeyMethod(), GetUnlockKeyRequest.getDefaultInstance())
                .getUnlockKey();
    }

    /** What everybody may know of it. */
    static Document document(DockerRequest request) throws DockerFault {
        GetClusterResponse state =
                request.call(ControlGrpc.getGetClusterMethod(), GetClusterRequest.getDefaultInstance());
        Cluster cluster = state.getCluster();
        Duration lifetime = request
                .call(ControlGrpc.getGetSwarmStatusMethod(),
                        GetSwarmStatusRequest.newBuilder().setOwnView(true).build())
                .getCertificateLifetime();
        RootView root = root(request);
        return new Document()
                .put("ID", cluster.getId())
                .put("Version", new Document().put("Index", cluster.getMeta().getVersion()))
                .put("CreatedAt", DockerText.of(cluster.getMeta().getCreatedAt()))
                .put("UpdatedAt", DockerText.of(cluster.getMeta().getUpdatedAt()))
                .put("Spec", new Document()
                        .put("Name", "default")
                        .put("Labels", Map.of())
                        .put("Orchestration",
                                new Document().put("TaskHistoryRetentionLimit", cluster.getTaskHistoryLimit()))
                        .put("Raft", new Document().put("ElectionTick", 10).put("HeartbeatTick", 1))
                        .put("Dispatcher",
                                new Document().put("HeartbeatPeriod", DockerText.of(cluster.getHeartbeatPeriod())))
                        .put("CAConfig",
                                new Document().put("NodeCertExpiry", DockerText.of(lifetime)))
                        .put("TaskDefaults", new Document())
                        .put("EncryptionConfig", new Document().put("AutoLockManagers", state.getAutolock())))
                .put("TLSInfo", TlsInfo.of(root))
                .put("RootRotationInProgress", root.getReplacing())
                .put("DefaultAddrPool", null)
                .put("SubnetSize", 0)
                .put("DataPathPort", 0);
    }

    static RootView root(DockerRequest request) throws DockerFault {
        return request.call(ControlGrpc.getGetRootMethod(), GetRootRequest.getDefaultInstance()).getRoot();
    }

    private DockerAnswer update(DockerRequest request) throws DockerFault, InvalidFieldException {
        Fields spec = request.fields();
        Cluster cluster =
                request.call(ControlGrpc.getGetClusterMethod(), GetClusterRequest.getDefaultInstance()).getCluster();
        if (request.query().containsKey("version") && request.version("swarm") != cluster.getMeta().getVersion()) {
            throw new DockerFault(500, "rpc error: code = Unknown desc = update out of sequence");
        }
        Fields orchestration = spec.object("Orchestration");
        long history = orchestration.has("TaskHistoryRetentionLimit")
                ? orchestration.number("TaskHistoryRetentionLimit")
                : cluster.getTaskHistoryLimit();
        if (!spec.object("CAConfig").objects("ExternalCAs").isEmpty()) {
            throw new DockerFault(501, "managers sign certificates themselves: for a root of your own use"
                    + " 'mure swarm ca --rotate --ca-cert FILE --ca-key FILE'");
        }
        if (spec.object("CAConfig").number("ForceRotate") > 0) {
            throw new DockerFault(501, "another root certificate: use 'mure swarm ca --rotate'");
        }
        long lifetime = spec.object("CAConfig").number("NodeCertExpiry");
        boolean autolock = spec.object("EncryptionConfig").isTrue("AutoLockManagers");
        // All of the request is read by now, so nothing is changed by half of one.
        if (history != cluster.getTaskHistoryLimit()) {
            request.call(ControlGrpc.getSetTaskHistoryLimitMethod(), SetTaskHistoryLimitRequest.newBuilder()
                    .setRequest(requests.id())
                    .setLimit(Math.clamp(history, Integer.MIN_VALUE, Integer.MAX_VALUE))
                    .build());
        }
        if (request.asksFor("rotateWorkerToken")) {
            rotateToken(request, CertificateRole.CERTIFICATE_ROLE_WORKER);
        }
        if (request.asksFor("rotateManagerToken")) {
            rotateToken(request, CertificateRole.CERTIFICATE_ROLE_MANAGER);
        }
        if (request.asksFor("rotateManagerUnlockKey")) {
            request.call(ControlGrpc.getRotateUnlockKeyMethod(),
                    RotateUnlockKeyRequest.newBuilder().setRequest(requests.id()).build());
        }
        if (lifetime > 0) {
            request.call(ControlGrpc.getSetCertificateLifetimeMethod(), SetCertificateLifetimeRequest.newBuilder()
                    .setRequest(requests.id())
                    .setLifetime(DockerText.of(java.time.Duration.ofNanos(lifetime)))
                    .build());
        }
        if (spec.has("EncryptionConfig")) {
            request.call(ControlGrpc.getSetAutolockMethod(), SetAutolockRequest.newBuilder()
                    .setRequest(requests.id())
                    .setEnabled(autolock)
                    .build());
        }
        return DockerAnswer.nothing(200);
    }

    private void rotateToken(DockerRequest request, CertificateRole role) throws DockerFault {
        request.call(ControlGrpc.getRotateJoinTokenMethod(),
                RotateJoinTokenRequest.newBuilder().setRequest(requests.id()).setRole(role).build());
    }
}
