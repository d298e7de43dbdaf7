package dev.mure.manager.api.control.trust;

import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.control.ControlMethods;
import dev.mure.manager.api.enrolment.RootCertificates;
import dev.mure.manager.api.enrolment.RootViews;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.GetCallerResponse;
import dev.mure.v1.GetRootResponse;
import dev.mure.v1.OperatorRole;
import java.util.function.LongSupplier;

/** Control API handlers for join tokens, certificates and the cluster's encryption keys. */
public final class TrustCalls implements ControlMethods.MethodGroup {

    private final Decisions decisions;
    private final LongSupplier stateClock;
    private final JoinTokens tokens;
    private final ClientCertificates certificates;
    private final EncryptionKeys keys;
    private final RootCertificates roots;

    /**
     * Creates the handlers of one manager.
     *
     * @param stateClock the state clock in milliseconds
     */
    public TrustCalls(Decisions decisions, LongSupplier stateClock, JoinTokens tokens, ClientCertificates certificates,
            EncryptionKeys keys) {
        this.decisions = decisions;
        this.stateClock = stateClock;
        this.tokens = tokens;
        this.certificates = certificates;
        this.keys = keys;
        this.roots = new RootCertificates(certificates.random(), certificates.wallTime());
    }

    @Override
    public void addTo(ControlMethods methods) {
        methods.unary(ControlGrpc.getGetCallerMethod(), _ -> GetCallerResponse.newBuilder()
                .setName(Caller.current().operator())
                .setRole(switch (Caller.current().kind()) {
                    case READER -> OperatorRole.OPERATOR_ROLE_READ_ONLY;
                    case DEPLOYER -> OperatorRole.OPERATOR_ROLE_DEPLOY;
                    default -> OperatorRole.OPERATOR_ROLE_ADMIN;
                })
                .build());
        methods.read(ControlGrpc.getGetJoinTokenMethod(), (request, state) -> tokens.token(state, request.getRole()));
        methods.write(ControlGrpc.getRotateJoinTokenMethod(), tokens::rotate);
        methods.read(ControlGrpc.getGetRootMethod(), (request, state) -> GetRootResponse.newBuilder()
                .setRoot(RootViews.of(state, stateClock.getAsLong())).build());
        methods.write(ControlGrpc.getRotateRootMethod(), roots::rotate);
        methods.write(ControlGrpc.getSetCertificateLifetimeMethod(),
                request -> new SetCertificateLifetime(request.getLifetime()));
        methods.write(ControlGrpc.getUpdateSwarmMethod(),
                request -> new UpdateSwarm(request.getSwarmUpdate(), tokens, keys));
        methods.write(ControlGrpc.getSetAutolockMethod(), request -> keys.setAutolock(request.getEnabled()));
        methods.read(ControlGrpc.getGetUnlockKeyMethod(), (request, state) -> keys.unlockKey(state));
        methods.write(ControlGrpc.getRotateUnlockKeyMethod(), request -> keys.rotateUnlockKey());
        methods.write(ControlGrpc.getRotateDataKeyMethod(), request -> keys.rotateDataKey());
        // A manager that serves the full Control API is already unlocked.
        methods.unary(ControlGrpc.getUnlockManagerMethod(), request -> {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, "swarm is not locked");
        });
        methods.unary(ControlGrpc.getIssueClientCertificateMethod(),
                request -> certificates.issue(request, decisions));
        methods.unary(ControlGrpc.getRenewClientCertificateMethod(),
                request -> certificates.renew(request, decisions));
        methods.write(ControlGrpc.getRevokeClientCertificateMethod(),
                request -> new RevokeClientCertificate(request.getId()));
    }
}
