package dev.mure.manager.replication.raft.workarounds;

import java.security.cert.X509Certificate;
import java.util.List;
import java.util.function.Predicate;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.OpenSsl;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslProvider;

/**
 * The mutual TLS configuration between members.
 *
 * @param keys queried at every handshake, so that certificates can be rotated
 * @param peers accepts only managers of this cluster
 * @param removed tests if a certificate belongs to a member that was removed from the cluster; checked on every call,
 *     and reported to the caller
 */
public record PeerTls(X509ExtendedKeyManager keys, X509ExtendedTrustManager peers,
        Predicate<X509Certificate> removed) {

    private static final String PROTOCOL = "TLSv1.3";

    public GrpcTlsConfig config() {
        return GrpcTlsConfig.newBuilder()
                .setKeyManager(keys)
                .setTrustManager(peers)
                .setMutualTls(true)
                .setSslProvider(OpenSsl.isAvailable() ? SslProvider.OPENSSL : SslProvider.JDK)
                .setProtocols(List.of(PROTOCOL))
                .build();
    }
}
