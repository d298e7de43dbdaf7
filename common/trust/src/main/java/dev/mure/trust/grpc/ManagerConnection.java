package dev.mure.trust.grpc;

import dev.mure.node.NodeAddress;
import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import io.grpc.Status;
import io.grpc.StatusOr;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.handler.ssl.SslContext;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Optional;

/** Builds gRPC channels to a manager, for any name or address that this host can resolve. */
public final class ManagerConnection {

    private static final String DNS_SCHEME = "dns";

    static {
        NameResolverRegistry registry = NameResolverRegistry.getDefaultRegistry();
        registry.register(new LenientDnsProvider(registry.getProviderForScheme(DNS_SCHEME)));
    }

    private ManagerConnection() {}

    /**
     * Returns a channel builder for a manager.
     *
     * @param address HOST:PORT
     */
    public static NettyChannelBuilder channelBuilder(String address, SslContext tls) {
        try {
            return NettyChannelBuilder.forTarget(new URI(DNS_SCHEME, "", "/" + address, null).toString())
                    .sslContext(tls);
        } catch (URISyntaxException e) {
            throw new IllegalArgumentException(address + " is not HOST:PORT", e);
        }
    }

    /**
     * Resolves names with underscores, which containers have and gRPC's DNS resolver rejects. Delegates all other
     * names.
     */
    private static final class LenientDnsProvider extends NameResolverProvider {

        private static final int PRIORITY_ABOVE_DEFAULT = 6;

        private final NameResolverProvider delegate;

        LenientDnsProvider(NameResolverProvider delegate) {
            this.delegate = delegate;
        }

        @Override
        public NameResolver newNameResolver(URI target, NameResolver.Args args) {
            Optional<NodeAddress> address =
                    NodeAddress.parse(target.getPath().substring(1)).filter(parsed -> parsed.host().indexOf('_') >= 0);
            return address.isPresent() ? new LenientDnsResolver(address.get()) : delegate.newNameResolver(target, args);
        }

        @Override
        public String getScheme() {
            return DNS_SCHEME;
        }

        @Override
        public String getDefaultScheme() {
            return DNS_SCHEME;
        }

        @Override
        protected boolean isAvailable() {
            return true;
        }

        @Override
        protected int priority() {
            return PRIORITY_ABOVE_DEFAULT;
        }
    }

    private static final class LenientDnsResolver extends NameResolver {

        private final NodeAddress address;
        private Optional<Listener2> listener = Optional.empty();

        LenientDnsResolver(NodeAddress address) {
            this.address = address;
        }

        /** Returns the name that every manager certificate contains; the manager's identity is verified separately. */
        @Override
        public String getServiceAuthority() {
            return "mure-manager";
        }

        @Override
        public void start(Listener2 resultListener) {
            listener = Optional.of(resultListener);
            refresh();
        }

        @Override
        public void refresh() {
            listener.ifPresent(resultListener -> Thread.ofVirtual().name("look-up-" + address.host())
                    .start(() -> resolve(resultListener)));
        }

        private void resolve(Listener2 resultListener) {
            try {
                resultListener.onResult(ResolutionResult.newBuilder()
                        .setAddressesOrError(StatusOr.fromValue(
                                List.of(new EquivalentAddressGroup(List.copyOf(address.resolve())))))
                        .build());
            } catch (UnknownHostException e) {
                resultListener
                        .onError(Status.UNAVAILABLE.withDescription("unknown host " + address.host()).withCause(e));
            }
        }

        @Override
        public void shutdown() {
            // Nothing to release: each lookup thread terminates by itself.
        }
    }
}
