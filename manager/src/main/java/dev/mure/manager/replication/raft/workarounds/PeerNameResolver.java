package dev.mure.manager.replication.raft.workarounds;

import dev.mure.node.NodeAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Optional;
import org.apache.ratis.thirdparty.io.grpc.EquivalentAddressGroup;
import org.apache.ratis.thirdparty.io.grpc.NameResolver;
import org.apache.ratis.thirdparty.io.grpc.NameResolverProvider;
import org.apache.ratis.thirdparty.io.grpc.NameResolverRegistry;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusOr;

/**
 * Resolves peers whose host names contain underscores, as container names do, which gRPC rejects. Ratis has its own
 * shaded gRPC, so the workaround that {@link dev.mure.trust.grpc.ManagerConnection} applies to Mure's gRPC must be
 * repeated here.
 */
public final class PeerNameResolver extends NameResolverProvider {

    private static final String DNS = "dns";
    private static final int PRIORITY_ABOVE_DEFAULT = 6;

    private final NameResolverProvider delegate;

    private PeerNameResolver(NameResolverProvider delegate) {
        this.delegate = delegate;
    }

    /** Registers this resolver with Ratis' gRPC, for the whole process. */
    public static void register() {
        NameResolverRegistry registry = NameResolverRegistry.getDefaultRegistry();
        registry.register(new PeerNameResolver(registry.getProviderForScheme(DNS)));
    }

    @Override
    public NameResolver newNameResolver(URI target, NameResolver.Args args) {
        Optional<NodeAddress> address =
                NodeAddress.parse(target.getPath().substring(1)).filter(parsed -> parsed.host().indexOf('_') >= 0);
        return address.isPresent() ? new UnderscoreResolver(address.get()) : delegate.newNameResolver(target, args);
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
        return PRIORITY_ABOVE_DEFAULT;
    }

    private static final class UnderscoreResolver extends NameResolver {

        private final NodeAddress address;
        private Optional<Listener2> listener = Optional.empty();

        UnderscoreResolver(NodeAddress address) {
            this.address = address;
        }

        @Override
        public String getServiceAuthority() {
            return "mure-manager";
        }

        @Override
        public void start(Listener2 callback) {
            listener = Optional.of(callback);
            refresh();
        }

        @Override
        public void refresh() {
            listener.ifPresent(callback -> Thread.ofVirtual().name("look-up-" + address.host())
                    .start(() -> resolve(callback)));
        }

        private void resolve(Listener2 callback) {
            try {
                callback.onResult(ResolutionResult.newBuilder()
                        .setAddressesOrError(StatusOr.fromValue(
                                List.of(new EquivalentAddressGroup(List.copyOf(address.resolve())))))
                        .build());
            } catch (UnknownHostException e) {
                callback.onError(Status.UNAVAILABLE.withDescription("unknown host " + address.host()).withCause(e));
            }
        }

        @Override
        public void shutdown() {
            // Each lookup thread terminates by itself.
        }
    }
}
