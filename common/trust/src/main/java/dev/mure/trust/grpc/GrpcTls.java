package dev.mure.trust.grpc;

import dev.mure.trust.JoinToken;
import dev.mure.trust.NodeRole;
import dev.mure.trust.NodeTls;
import io.grpc.netty.GrpcSslContexts;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.util.Set;
import javax.net.ssl.SSLException;

/**
 * Builds TLS 1.3 contexts for gRPC, with the native provider if it is available on this platform, otherwise the JDK's.
 */
public final class GrpcTls {

    /** The JDK provider uses more CPU, especially in a new process, before the JIT has compiled it. */
    public static final SslProvider PROVIDER = OpenSsl.isAvailable() ? SslProvider.OPENSSL : SslProvider.JDK;

    private GrpcTls() {}

    /**
     * Returns the context for a manager's port. A client certificate is optional, but must be of this cluster; a client
     * without one is anonymous.
     */
    public static SslContext server(NodeTls node) {
        return build(SslContextBuilder.forServer(node.keyManager())
                .trustManager(node.callersTrustManager())
                .clientAuth(ClientAuth.OPTIONAL));
    }

    /** Returns the context for a node that connects to managers. */
    public static SslContext client(NodeTls node) {
        return build(SslContextBuilder.forClient()
                .keyManager(node.keyManager())
                .trustManager(node.trustManager(Set.of(NodeRole.MANAGER))));
    }

    /** Returns a client context that presents no certificate, for a node whose certificate is not currently valid. */
    public static SslContext anonymousClient(NodeTls node) {
        return build(SslContextBuilder.forClient().trustManager(node.trustManager(Set.of(NodeRole.MANAGER))));
    }

    /** Returns the client context for a node that has only a join token. */
    public static SslContext joiningClient(JoinToken token) {
        return build(SslContextBuilder.forClient().trustManager(NodeTls.trustManagerPinnedBy(token)));
    }

    private static SslContext build(SslContextBuilder builder) {
        try {
            return GrpcSslContexts.configure(builder, PROVIDER).protocols(NodeTls.PROTOCOL).build();
        } catch (SSLException e) {
            throw new IllegalStateException("this JDK has no " + NodeTls.PROTOCOL, e);
        }
    }
}
