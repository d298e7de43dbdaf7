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

    private static final String DNS = "dns";

    static {
        NameResolverRegistry registry = NameResolverRegistry.getDefaultRegistry();
        registry.register(new AnyName(registry.getProviderForScheme(DNS)));
    }

    private ManagerConnection() {}

    /**
     * Returns a channel builder for a manager.
     *
     * @param address HOST:PORT
     */
    public static NettyChannelBuilder to(String address, SslContext tls) {
        try {
            return NettyChannelBuilder.forTarget(new URI(DNS, "", "/" + address, null).toString()).sslContext(tls);
        } catch (URISyntaxException e) {
            throw new IllegalArgumentException(address + " is not HOST:PORT", e);
        }
    }

    /**
     * Resolves names with underscores, which containers have and gRPC's DNS resolver rejects. Delegates all other
     * names.
     */
    private static final class AnyName extends NameResolverProvider {

        private static final int ABOVE_THE_USUAL = 6;

        private final NameResolverProvider usual;

        AnyName(NameResolverProvider usual) {
            this.usual = usual;
        }

        @Override
        public NameResolver newNameResolver(URI target, NameResolver.Args args) {
            Optional<NodeAddress> address =
                    NodeAddress.parse(target.getPath().substring(1)).filter(known -> known.host().indexOf('_') >= 0);
            return address.isPresent() ? new Lookup(address.get()) : usual.newNameResolver(target, args);
        }

        @Override
        public String getScheme() {
            return DNS;
        }

        @Override
        public String getDefaultScheme() {
            return DNS;
        }

        @Override
        protected boolean isAvailable() {
            return true;
        }

        @Override
        protected int priority() {
            return ABOVE_THE_USUAL;
        }
    }

    private static final class Lookup extends NameResolver {

        private final NodeAddress address;
        private Optional<Listener2> listener = Optional.empty();

        Lookup(NodeAddress address) {
            this.address = address;
        }

        /** Returns the name that every manager certificate contains; the manager's identity is verified separately. */
        @Override
        public String getServiceAuthority() {
            return "mure-manager";
        }

        @Override
        public void start(Listener2 asking) {
            listener = Optional.of(asking);
            refresh();
        }

        @Override
        public void refresh() {
            listener.ifPresent(asking -> Thread.ofVirtual().name("look-up-" + address.host())
                    .start(() -> answer(asking)));
        }

        private void answer(Listener2 asking) {
            try {
                asking.onResult(ResolutionResult.newBuilder()
                        .setAddressesOrError(StatusOr.fromValue(
                                List.of(new EquivalentAddressGroup(List.copyOf(address.lookUp())))))
                        .build());
            } catch (UnknownHostException e) {
                asking.onError(Status.UNAVAILABLE.withDescription("unknown host " + address.host()).withCause(e));
            }
        }

        @Override
        public void shutdown() {
            // Nothing to release: each lookup thread terminates by itself.
        }
    }
}
