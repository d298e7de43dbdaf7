package dev.mure.agent.traffic.tunnel;

import dev.mure.trust.NodeIdentity;
import dev.mure.trust.NodeRole;
import dev.mure.trust.NodeTls;
import dev.mure.trust.grpc.GrpcTls;
import io.netty.channel.Channel;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.EnumSet;
import java.util.Set;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;

/** Mutual TLS between agents: each side presents the certificate of a node of this cluster, with any role. */
public final class TunnelTls {

    private static final Set<NodeRole> ALL_ROLES = EnumSet.allOf(NodeRole.class);

    private TunnelTls() {}

    public static SslContext server(NodeTls node) {
        return build(SslContextBuilder.forServer(node.keyManager()).clientAuth(ClientAuth.REQUIRE), node);
    }

    public static SslContext client(NodeTls node) {
        // No hostname verification: nodes are identified by the node id in their certificate.
        return build(SslContextBuilder.forClient().keyManager(node.keyManager()).endpointIdentificationAlgorithm(null),
                node);
    }

    private static SslContext build(SslContextBuilder builder, NodeTls node) {
        try {
            return builder.trustManager(node.trustManager(ALL_ROLES)).sslProvider(GrpcTls.PROVIDER)
                    .protocols(NodeTls.PROTOCOL)
                    .build();
        } catch (SSLException e) {
            throw new IllegalStateException("this JDK has no " + NodeTls.PROTOCOL, e);
        }
    }

    /** Returns the node id of the peer. Call it only after the handshake. */
    static String peerNodeId(Channel channel) {
        try {
            return NodeIdentity.of((X509Certificate) channel.pipeline().get(SslHandler.class).engine().getSession()
                    .getPeerCertificates()[0]).nodeId();
        } catch (CertificateException | SSLPeerUnverifiedException e) {
            throw new IllegalStateException("an authenticated peer always has a node certificate", e);
        }
    }
}
