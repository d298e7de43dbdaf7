package dev.mure.manager.lifecycle.join;

import dev.mure.manager.lifecycle.start.StartupException;
import dev.mure.manager.replication.raft.RaftMember;
import dev.mure.manager.replication.raft.feed.Subscription;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.AdmitManagerRequest;
import dev.mure.v1.Node;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Corrects the registration of a manager that started without contacting the leader because its local state already had
 * it registered correctly. That state may lack what the manager's previous start registered: another version, or
 * another port.
 */
public final class Reregistration {

    private static final Logger log = LoggerFactory.getLogger(Reregistration.class);

    /** Has the leader register the manager. */
    public interface Registrar {
        void register() throws StartupException, InterruptedException;
    }

    private Reregistration() {}

    /** Registers the manager again if its state later shows a different registration. Returns immediately. */
    public static void watch(RaftMember member, AdmitManagerRequest self, Registrar registrar) {
        Subscription changes = member.feed().subscribe("own listing",
                delta -> delta.restored() || delta.nodes().contains(self.getNodeId()));
        var _ = member.fatalError().thenRun(changes::close);
        Thread.ofVirtual().name("reregistration").start(() -> {
            try (changes) {
                while (!isRegistrationOutdated(member.feed().current(), self)) {
                    if (changes.take().isEmpty()) {
                        return;
                    }
                }
                registrar.register();
            } catch (StartupException e) {
                log.warn("Re-registration failed; the cluster keeps this manager's previous details until its next"
                        + " start: {}",
                        e.getMessage());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
    }

    /** A member that is not registered at all was demoted or removed, and must not request readmission. */
    private static boolean isRegistrationOutdated(ClusterState state, AdmitManagerRequest self) {
        return state.node(self.getNodeId()).map(Node::getManager)
                .filter(role -> role.getRaftPeerId().equals(self.getRole().getRaftPeerId()))
                .filter(role -> !role.equals(self.getRole()))
                .isPresent();
    }
}
