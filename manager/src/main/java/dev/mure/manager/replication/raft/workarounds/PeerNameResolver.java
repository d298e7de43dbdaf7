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
    private static final int ABOVE_THE_USUAL = 6;

    private final NameResolverProvider usual;

    private PeerNameResolver(NameResolverProvider usual) {
        this.usual = usual;
    }

    /** Registers this resolver with Ratis' gRPC, for the whole process. */
    public static void use() {
        NameResolverRegistry registry = NameResolverRegistry.getDefaultRegistry();
        registry.register(new PeerNameResolver(registry.getProviderForScheme(DNS)));
    }

    @Override
    public NameResolver newNameResolver(URI target, NameResolver.Args args) {
        Optional<NodeAddress> address =
                NodeAddress.parse(target.getPath().substring(1)).filter(known -> known.host().indexOf('_') >= 0);
        return address.isPresent() ? new Lookup(address.get()) : usual.newNameResolver(target, args);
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

    private static final class Lookup extends NameResolver {

        private final NodeAddress address;
        private Optional<Listener2> listener = Optional.empty();

        Lookup(NodeAddress address) {
            this.address = address;
        }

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
            // Each lookup thread terminates by itself.
        }
    }
}
