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

/** Tells a manager what its own state wants of its certificate, on a thread of its own: nobody else may tell it. */
public final class MembershipWatcher implements AutoCloseable {

    /** Much of a node may change often, what is wanted of its certificate changes rarely. */
    private static final Duration PAUSE = Duration.ofMillis(100);

    private final String nodeId;
    private final AppliedState state;
    private final Consumer<DesiredCredentials> follower;
    private final Thread thread = Thread.ofVirtual().name("own-standing").unstarted(this::run);
    private Optional<DesiredCredentials> told = Optional.empty();

    /**
     * That of a manager.
     *
     * @param follower told at first and whenever it changes; must not block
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

    /** A manager that is to be a worker ends first, and gets its certificate then. */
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
