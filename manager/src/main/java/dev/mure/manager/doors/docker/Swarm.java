package dev.mure.manager.doors.docker;

import com.google.protobuf.Duration;
import dev.mure.docker.DockerText;
import dev.mure.docker.Fields;
import dev.mure.docker.InvalidFieldException;
import dev.mure.docker.SwarmSettings;
import dev.mure.node.docker.SwarmMembership;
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
import dev.mure.v1.SwarmUpdate;
import dev.mure.v1.UpdateSwarmRequest;
import java.util.List;
import java.util.Set;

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
        for (String command : List.of("init", "join", "leave")) {
            routes.add("POST", "swarm/" + command, _ -> {
                throw new DockerFault(503, SwarmMembership.refusal(command));
            });
        }
        routes.add("POST", "swarm/unlock", _ -> {
            throw new DockerFault(501, "this swarm is Mure's: use 'mure swarm unlock' on the node");
        });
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
        GetClusterResponse state = request.call(ControlGrpc.getGetClusterMethod(),
                GetClusterRequest.newBuilder().setForDocker(true).build());
        Cluster cluster = state.getCluster();
        // The status knows the default, but may lag behind an update.
        Duration lifetime = cluster.hasCertificateLifetime()
                ? cluster.getCertificateLifetime()
                : request.call(ControlGrpc.getGetSwarmStatusMethod(),
                        GetSwarmStatusRequest.newBuilder().setOwnView(true).build()).getCertificateLifetime();
        RootView root = root(request);
        return new Document()
                .put("ID", cluster.getId())
                .put("Version", new Document().put("Index", cluster.getMeta().getVersion()))
                .put("CreatedAt", DockerText.of(cluster.getMeta().getCreatedAt()))
                .put("UpdatedAt", DockerText.of(cluster.getMeta().getUpdatedAt()))
                .put("Spec", SwarmSettings.into(new Document()
                        .put("Name", "default")
                        .put("Labels", new Document())
                        .put("Orchestration",
                                new Document().put("TaskHistoryRetentionLimit", cluster.getTaskHistoryLimit()))
                        .put("Raft", new Document().put("ElectionTick", 10).put("HeartbeatTick", 1))
                        .put("Dispatcher",
                                new Document().put("HeartbeatPeriod", DockerText.of(cluster.getHeartbeatPeriod())))
                        .put("CAConfig",
                                new Document().put("NodeCertExpiry", DockerText.of(lifetime)))
                        .put("TaskDefaults", new Document())
                        .put("EncryptionConfig", new Document().put("AutoLockManagers", state.getAutolock())),
                        cluster.getSentSettings()))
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
        SwarmUpdate.Builder update = SwarmUpdate.newBuilder()
                .setSentSettings(SwarmSettings.of(spec.json()))
                .setRotateWorkerToken(request.asksFor("rotateWorkerToken"))
                .setRotateManagerToken(request.asksFor("rotateManagerToken"))
                .setRotateUnlockKey(request.asksFor("rotateManagerUnlockKey"));
        if (request.query().containsKey("version")) {
            update.setVersion(request.version("swarm"));
        }
        if (!Set.of("", "default").contains(spec.text("Name"))) {
            throw new DockerFault(400, "swarm spec must be named \"default\"");
        }
        Fields orchestration = spec.object("Orchestration");
        if (orchestration.has("TaskHistoryRetentionLimit")) {
            update.setTaskHistoryLimit(
                    Math.clamp(orchestration.number("TaskHistoryRetentionLimit"), 0, Integer.MAX_VALUE));
        }
        Fields authority = spec.object("CAConfig");
        if (!authority.objects("ExternalCAs").isEmpty() || !authority.text("SigningCACert").isEmpty()) {
            throw new DockerFault(501, "managers sign certificates themselves: for a root of your own use"
                    + " 'mure swarm ca --rotate --ca-cert FILE --ca-key FILE'");
        }
        if (authority.number("ForceRotate") > 0) {
            throw new DockerFault(501, "another root certificate: use 'mure swarm ca --rotate'");
        }
        long lifetime = authority.number("NodeCertExpiry");
        if (lifetime > 0) {
            update.setCertificateLifetime(DockerText.of(java.time.Duration.ofNanos(lifetime)));
        }
        if (spec.has("EncryptionConfig")) {
            update.setAutolock(spec.object("EncryptionConfig").isTrue("AutoLockManagers"));
        }
        request.call(ControlGrpc.getUpdateSwarmMethod(),
                UpdateSwarmRequest.newBuilder().setRequest(requests.id()).setSwarmUpdate(update).build());
        return DockerAnswer.nothing(200);
    }
}
