package dev.mure.manager.lifecycle.join;

import dev.mure.manager.api.common.AppliedState;
import dev.mure.manager.api.enrolment.DesiredMembership;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateDelta;
import dev.mure.trust.NodeRole;
import dev.mure.trust.enrolment.DesiredCredentials;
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
    private static final Duration MIN_CHECK_INTERVAL = Duration.ofMillis(100);

    private final String nodeId;
    private final AppliedState state;
    private final Consumer<DesiredCredentials> listener;
    private final Thread thread = Thread.ofVirtual().name("membership-watcher").unstarted(this::run);
    private Optional<DesiredCredentials> lastPublished = Optional.empty();

    /**
     * Creates the watcher of one manager.
     *
     * @param listener called with the initial value and on every change; must not block
     */
    public MembershipWatcher(String nodeId, AppliedState state, Consumer<DesiredCredentials> listener) {
        this.nodeId = nodeId;
        this.state = state;
        this.listener = listener;
    }

    public void start() {
        thread.start();
    }

    @Override
    public void close() {
        thread.interrupt();
    }

    private void run() {
        try (AppliedState.ChangeSubscription changes = state.subscribe("own membership", this::isRelevant)) {
            publish(state.current());
            while (true) {
                changes.next().ifPresent(change -> publish(change.state()));
                Thread.sleep(MIN_CHECK_INTERVAL);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private boolean isRelevant(StateDelta delta) {
        return delta.cluster() || delta.nodes().contains(nodeId) || delta.restored();
    }

    /** Ignores a demotion: a demoted manager stops first, and gets its worker certificate afterwards. */
    private void publish(ClusterState current) {
        Optional<DesiredCredentials> desired = DesiredMembership.of(current, nodeId)
                .flatMap(DesiredCredentialsCall::parse)
                .filter(credentials -> credentials.role() == NodeRole.MANAGER);
        if (!desired.equals(lastPublished)) {
            lastPublished = desired;
            desired.ifPresent(listener);
        }
    }
}
