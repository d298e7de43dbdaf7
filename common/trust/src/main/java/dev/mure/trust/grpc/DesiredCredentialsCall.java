package dev.mure.trust.grpc;

import com.google.protobuf.ByteString;
import dev.mure.trust.NodeRole;
import dev.mure.trust.enrolment.DesiredCredentials;
import dev.mure.trust.enrolment.RootStatus;
import dev.mure.v1.DesiredNodeState;
import dev.mure.v1.EnrolmentGrpc;
import dev.mure.v1.GetStandingRequest;
import dev.mure.v1.GetStandingResponse;
import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** Fetches the cluster's desired credentials for this node. */
public final class DesiredCredentialsCall {

    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    private DesiredCredentialsCall() {}

    /**
     * Makes the call once, without retries.
     *
     * @throws StatusRuntimeException NOT_FOUND if the node is not in the cluster, PERMISSION_DENIED if it was removed;
     *     any other code if its status cannot be determined now
     */
    public static GetStandingResponse send(Channel channel) {
        return EnrolmentGrpc.newBlockingStub(channel)
                .withDeadlineAfter(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .getStanding(GetStandingRequest.getDefaultInstance());
    }

    /** Returns the desired credentials in a node's status; empty if the status specifies none. */
    public static Optional<DesiredCredentials> parse(DesiredNodeState status) {
        Optional<NodeRole> role = switch (status.getRole()) {
            case CERTIFICATE_ROLE_WORKER -> Optional.of(NodeRole.WORKER);
            case CERTIFICATE_ROLE_MANAGER -> Optional.of(NodeRole.MANAGER);
            case CERTIFICATE_ROLE_UNSPECIFIED, UNRECOGNIZED -> Optional.empty();
        };
        Set<String> revokedKeys = status.getRevokedKeyDigestsList()
                .stream()
                .map(DesiredCredentialsCall::hex)
                .collect(Collectors.toUnmodifiableSet());
        return role.map(desiredRole -> new DesiredCredentials(desiredRole, revokedKeys,
                status.hasRoot() ? Optional.of(parse(status.getRoot())) : Optional.empty()));
    }

    private static RootStatus parse(dev.mure.v1.DesiredRoot root) {
        return new RootStatus(hex(root.getDigest()), root.getRotating(), hex(root.getKnownDigest()));
    }

    private static String hex(ByteString bytes) {
        return HexFormat.of().formatHex(bytes.toByteArray());
    }
}
