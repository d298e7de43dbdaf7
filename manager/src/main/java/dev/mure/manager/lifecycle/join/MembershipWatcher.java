package dev.mure.manager.lifecycle.join;

import dev.mure.manager.api.common.AppliedState;
import dev.mure.manager.api.enrolment.DesiredMembership;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateDelta;
import dev.mure.trust.NodeRole;
import dev.mure.trust.DesiredCredentials;
import dev.mure.trust.grpc.DesiredCredentialsCall;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Watches this manager's own state, on a dedicated thread, for the credentials that the manager should have. The
 * manager cannot rely on any other source for them.
 */
public final class MembershipWatcher implements AutoCloseable {

    /** Rate-limits the checks, because a node may change often while its desired credentials rarely do. */
    private static final Duration PAUSE = Duration.ofMillis(100);

    private final String nodeId;
    private final AppliedState state;
    private final Consumer<DesiredCredentials> follower;
    private final Thread thread = Thread.ofVirtual().name("own-standing").unstarted(this::run);
    private Optional<DesiredCredentials> told = Optional.empty();

    /**
     * Creates the watcher of one manager.
     *
     * @param listener called with the initial value and on every change; must not block
     */
    public MembershipWatcher(String nodeId, AppliedState state, Consumer<DesiredCredentials> follower) {
        this.nodeId = nodeId;
        this.state = state;
        this.follower = follower;
    }

    public void start() {
        thread.start();
    }

    @Override
    public void close() {
        thread.interrupt();
    }

    private void run() {
        try (AppliedState.Changes changes = state.subscribe("own standing", this::concerns)) {
            tell(state.current());
            while (true) {
                changes.next().ifPresent(change -> tell(change.state()));
                Thread.sleep(PAUSE);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private boolean concerns(StateDelta delta) {
        return delta.cluster() || delta.nodes().contains(nodeId) || delta.restored();
    }

    /** Ignores a demotion: a demoted manager stops first, and gets its worker certificate afterwards. */
    private void tell(ClusterState current) {
        Optional<DesiredCredentials> standing = DesiredMembership.of(current, nodeId)
                .flatMap(DesiredCredentialsCall::parse)
                .filter(wanted -> wanted.role() == NodeRole.MANAGER);
        if (!standing.equals(told)) {
            told = standing;
            standing.ifPresent(follower);
        }
    }
}
