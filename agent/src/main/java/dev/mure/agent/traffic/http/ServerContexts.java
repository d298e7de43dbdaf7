package dev.mure.agent.traffic.http;

import com.google.protobuf.ByteString;
import dev.mure.agent.traffic.http.HostTable.VirtualHost;
import dev.mure.trust.CertificateAuthority;
import dev.mure.trust.ServerCredentials;
import dev.mure.trust.grpc.GrpcTls;
import io.netty.handler.codec.http2.Http2SecurityUtil;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.OpenSslSessionContext;
import io.netty.handler.ssl.OpenSslSessionTicketKey;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.SupportedCipherSuiteFilter;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Caches a TLS context for each certificate, built at its first handshake. Thread-safe. */
final class ServerContexts {
    private static final Logger log = LoggerFactory.getLogger(ServerContexts.class);
    private static final String FALLBACK_NAME = "mure.invalid";

    private record Key(ByteString pem, boolean http2) {
        static Key of(VirtualHost host) {
            return new Key(host.route().getCertificate(), host.offersHttp2());
        }
    }

    /** Empty for a certificate that is unusable, so that it is reported once. */
    private final Map<Key, Optional<SslContext>> contexts = new ConcurrentHashMap<>();
    private @Nullable Fallback fallback;

    private record Fallback(Optional<SslContext> context, Instant notAfter) {}

    ServerContexts() {
        if (GrpcTls.PROVIDER == SslProvider.JDK) {
            log.warn("Native TLS is unavailable; HTTPS for domains will take many times the CPU: {}",
                    String.valueOf(OpenSsl.unavailabilityCause()));
        }
    }

    /** Returns empty while the host has no certificate. */
    Optional<SslContext> of(VirtualHost host) {
        Key key = Key.of(host);
        return key.pem().isEmpty()
                ? Optional.empty()
                : contexts.computeIfAbsent(key, _ -> build(host.toString(), key.pem().toByteArray(), key.http2()));
    }

    /**
     * Returns the context for a client that names no host, such as a load balancer. Nobody trusts its certificate. That
     * of a domain would tell anyone who scans addresses which names the node serves.
     */
    synchronized Optional<SslContext> fallback() {
        Instant now = Instant.now();
        if (fallback == null || now.isAfter(fallback.notAfter())) {
            SecureRandom random = new SecureRandom();
            ServerCredentials credentials = CertificateAuthority.createForDomains(FALLBACK_NAME, random, now)
                    .issueForDomain(FALLBACK_NAME, random, now);
            fallback = new Fallback(build(FALLBACK_NAME, credentials.toPem(), true),
                    credentials.chain().getFirst().getNotAfter().toInstant());
        }
        return fallback.context();
    }

    /** Forgets the certificates that are no longer in use. Established connections are unaffected. */
    void retain(HostTable table) {
        contexts.keySet().retainAll(table.hosts().stream().map(Key::of).collect(Collectors.toSet()));
    }

    private static Optional<SslContext> build(String name, byte[] pem, boolean http2) {
        ApplicationProtocolConfig alpn = new ApplicationProtocolConfig(ApplicationProtocolConfig.Protocol.ALPN,
                ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
                ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
                http2
                        ? List.of(ApplicationProtocolNames.HTTP_2, ApplicationProtocolNames.HTTP_1_1)
                        : List.of(ApplicationProtocolNames.HTTP_1_1));
        try {
            ServerCredentials credentials = ServerCredentials.parse(pem);
            SslContext context = SslContextBuilder.forServer(credentials.key(), credentials.chain())
                    .sslProvider(GrpcTls.PROVIDER)
                    .protocols("TLSv1.3", "TLSv1.2")
                    .ciphers(Http2SecurityUtil.CIPHERS, SupportedCipherSuiteFilter.INSTANCE)
                    .applicationProtocolConfig(alpn)
                    // Never consulted, but without it every context would load the system's roots.
                    .trustManager(credentials.chain())
                    .build();
            if (context.sessionContext() instanceof OpenSslSessionContext sessions) {
                // Clients resume with tickets, whose keys the library rotates. A cache would grow with the clients.
                sessions.setSessionCacheEnabled(false);
                sessions.setTicketKeys(new OpenSslSessionTicketKey[0]);
            }
            return Optional.of(context);
        } catch (SSLException | IllegalArgumentException e) {
            log.warn("Cannot use the certificate of domain {}: {}", name, e.getMessage());
            return Optional.empty();
        }
    }
}
