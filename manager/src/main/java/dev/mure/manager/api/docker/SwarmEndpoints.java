package dev.mure.manager.api.docker;

import com.google.protobuf.Duration;
import dev.mure.docker.DockerText;
import dev.mure.docker.InvalidFieldException;
import dev.mure.docker.JsonObjectReader;
import dev.mure.docker.SwarmSettings;
import dev.mure.features.ProtoTime;
import dev.mure.node.docker.SwarmMembership;
import dev.mure.node.template.TemplateObject;
import dev.mure.spec.AddressPool;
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

/**
 * The endpoints for {@code docker swarm} on an existing cluster. Joining and leaving are done with {@code mure swarm}.
 */
final class SwarmEndpoints {

    private final RequestIdFactory requestIds;

    SwarmEndpoints(RequestIdFactory requestIds) {
        this.requestIds = requestIds;
    }

    void addTo(DockerRouter router) {
        router.add("GET", "swarm", SwarmEndpoints::inspect)
                .add("POST", "swarm/update", this::update)
                .add("GET", "swarm/unlockkey",
                        request -> DockerResponse.json(new TemplateObject().put("UnlockKey", unlockKey(request))));
        for (String command : List.of("init", "join", "leave")) {
            router.add("POST", "swarm/" + command, _ -> {
                throw new DockerApiException(503, SwarmMembership.rejectionMessage(command));
            });
        }
        router.add("POST", "swarm/unlock", _ -> {
            throw new DockerApiException(501, "this is a Mure swarm: use 'mure swarm unlock' on the node");
        });
    }

    private static DockerResponse inspect(DockerRequest request) throws DockerApiException {
        TemplateObject document = document(request);
        try {
            document.put("JoinTokens", new TemplateObject()
                    .put("Worker", token(request, CertificateRole.CERTIFICATE_ROLE_WORKER))
                    .put("Manager", token(request, CertificateRole.CERTIFICATE_ROLE_MANAGER)));
        } catch (DockerApiException e) {
            if (e.status() != 403) {
                throw e;
            }
            // Read-only operators do not get the join tokens.
        }
        return DockerResponse.json(document);
    }

    private static String token(DockerRequest request, CertificateRole role) throws DockerApiException {
        return request.call(ControlGrpc.getGetJoinTokenMethod(), GetJoinTokenRequest.newBuilder().setRole(role).build())
                .getToken();
    }

    private static String unlockKey(DockerRequest request) throws DockerApiException {
        return request.call(ControlGrpc.getGetUnlockKeyMethod(), GetUnlockKeyRequest.getDefaultInstance())
                .getUnlockKey();
    }

    /** Renders the swarm without its join tokens, so that any caller may see it. */
    static TemplateObject document(DockerRequest request) throws DockerApiException {
        GetClusterResponse state = getCluster(request);
        Cluster cluster = state.getCluster();
        // The status includes the default lifetime, but may lag behind an update.
        Duration lifetime = cluster.hasCertificateLifetime()
                ? cluster.getCertificateLifetime()
                : request.call(ControlGrpc.getGetSwarmStatusMethod(),
                        GetSwarmStatusRequest.newBuilder().setOwnView(true).build()).getCertificateLifetime();
        RootView root = root(request);
        AddressPool pool = AddressPool.of(cluster.getAddressPool());
        return new TemplateObject()
                .put("ID", cluster.getImportedSwarmId().isEmpty() ? cluster.getId() : cluster.getImportedSwarmId())
                .put("Version", new TemplateObject().put("Index", cluster.getMeta().getVersion()))
                .put("CreatedAt", DockerText.of(cluster.getMeta().getCreatedAt()))
                .put("UpdatedAt", DockerText.of(cluster.getMeta().getUpdatedAt()))
                .put("Spec", SwarmSettings.mergeInto(new TemplateObject()
                        .put("Name", "default")
                        .put("Labels", new TemplateObject())
                        .put("Orchestration",
                                new TemplateObject().put("TaskHistoryRetentionLimit", cluster.getTaskHistoryLimit()))
                        .put("Raft", new TemplateObject().put("ElectionTick", 10).put("HeartbeatTick", 1))
                        .put("Dispatcher", new TemplateObject())
                        .put("CAConfig",
                                new TemplateObject().put("NodeCertExpiry", ProtoTime.toDuration(lifetime)))
                        .put("TaskDefaults", new TemplateObject())
                        .put("EncryptionConfig", new TemplateObject().put("AutoLockManagers", state.getAutolock())),
                        cluster.getSentSettings())
                        .put("Dispatcher",
                                new TemplateObject().put("HeartbeatPeriod", DispatcherHeartbeat.shown(cluster))))
                .put("TLSInfo", TlsInfo.of(root))
                .put("RootRotationInProgress", root.getReplacing())
                .put("DefaultAddrPool", List.copyOf(pool.toSettings().getRangesList()))
                .put("SubnetSize", pool.networkPrefix())
                .put("DataPathPort", 0);
    }

    private static GetClusterResponse getCluster(DockerRequest request) throws DockerApiException {
        return request.call(ControlGrpc.getGetClusterMethod(),
                GetClusterRequest.newBuilder().setForDocker(true).build());
    }

    static RootView root(DockerRequest request) throws DockerApiException {
        return request.call(ControlGrpc.getGetRootMethod(), GetRootRequest.getDefaultInstance()).getRoot();
    }

    private DockerResponse update(DockerRequest request) throws DockerApiException, InvalidFieldException {
        JsonObjectReader spec = request.fields();
        SwarmUpdate.Builder update = SwarmUpdate.newBuilder()
                .setSentSettings(SwarmSettings.of(spec.json()))
                .setRotateWorkerToken(request.isTrue("rotateWorkerToken"))
                .setRotateManagerToken(request.isTrue("rotateManagerToken"))
                .setRotateUnlockKey(request.isTrue("rotateManagerUnlockKey"));
        if (request.query().containsKey("version")) {
            update.setVersion(request.version("swarm"));
        }
        if (!Set.of("", "default").contains(spec.string("Name"))) {
            throw new DockerApiException(400, "swarm spec must be named \"default\"");
        }
        JsonObjectReader orchestration = spec.object("Orchestration");
        if (orchestration.has("TaskHistoryRetentionLimit")) {
            update.setTaskHistoryLimit(
                    Math.clamp(orchestration.number("TaskHistoryRetentionLimit"), 0, Integer.MAX_VALUE));
        }
        JsonObjectReader caConfig = spec.object("CAConfig");
        if (!caConfig.objects("ExternalCAs").isEmpty() || !caConfig.string("SigningCACert").isEmpty()) {
            throw new DockerApiException(501, "managers sign certificates themselves: for a root of your own use"
                    + " 'mure swarm ca --rotate --ca-cert FILE --ca-key FILE'");
        }
        if (caConfig.number("ForceRotate") > 0) {
            throw new DockerApiException(501, "to rotate the root certificate, use 'mure swarm ca --rotate'");
        }
        long lifetime = caConfig.number("NodeCertExpiry");
        if (lifetime > 0) {
            update.setCertificateLifetime(ProtoTime.toProto(java.time.Duration.ofNanos(lifetime)));
        }
        if (spec.has("EncryptionConfig")) {
            update.setAutolock(spec.object("EncryptionConfig").isTrue("AutoLockManagers"));
        }
        DispatcherHeartbeat.requestedGrace(getCluster(request).getCluster(), update.getSentSettings())
                .map(ProtoTime::toProto).ifPresent(update::setNodeGrace);
        request.call(ControlGrpc.getUpdateSwarmMethod(),
                UpdateSwarmRequest.newBuilder().setRequest(requestIds.next()).setSwarmUpdate(update).build());
        return DockerResponse.empty(200);
    }
}
