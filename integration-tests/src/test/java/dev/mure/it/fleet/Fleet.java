package dev.mure.it.fleet;

import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ManagerNode;
import dev.mure.trust.JoinToken;
import dev.mure.v1.CertificateRole;
import dev.mure.v1.NodeState;
import dev.mure.v1.NodeView;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/** The simulated nodes of a cluster. Their tasks are counted locally, so that polling puts no load on the managers. */
public final class Fleet implements AutoCloseable {

    /**
     * Number of nodes that join concurrently, because managers rate-limit requests without a certificate per address.
     */
    private static final int JOIN_BATCH_SIZE = 50;
    private static final Duration JOIN_TIMEOUT = Duration.ofMinutes(2);

    private final ClusterHarness cluster;
    private final TaskPort taskPort = new TaskPort();
    private final List<SimulatedNode> nodes = new ArrayList<>();

    /** Creates an empty fleet. */
    public Fleet(ClusterHarness cluster) throws IOException {
        this.cluster = cluster;
    }

    /** Adds nodes until the fleet has the given size, and waits until all are ready. */
    public void growTo(int size) {
        JoinToken token = JoinToken.parse(cluster.reader().joinToken(CertificateRole.CERTIFICATE_ROLE_WORKER));
        List<String> managers = new ArrayList<>(cluster.managers().stream().map(ManagerNode::address).toList());
        while (nodes.size() < size) {
            String name = "w" + (nodes.size() + 1);
            Collections.rotate(managers, 1);
            nodes.add(new SimulatedNode(name, cluster.directory().resolve(name), token, List.copyOf(managers),
                    taskPort.address()));
            if (nodes.size() % JOIN_BATCH_SIZE == 0 || nodes.size() == size) {
                Awaitility.await("nodes that join").atMost(JOIN_TIMEOUT).until(this::isConnected);
            }
        }
    }

    /** Returns true if every live node has a session with a live manager, and no dead node has one. */
    public boolean isConnected() {
        List<NodeView> listed = cluster.reader().nodes();
        List<String> liveManagerIds = listed.stream().map(NodeView::getNode)
                .filter(node -> node.hasManager() && cluster.manager(node.getName()).process().isAlive())
                .map(node -> node.getId())
                .toList();
        return liveNodes().count() == listed.stream().map(NodeView::getNode)
                .filter(node -> node.getState() == NodeState.NODE_STATE_READY
                        && node.getSession().getLostClockMillis() == 0
                        && liveManagerIds.contains(node.getSession().getManagerId()))
                .count();
    }

    /** Moves sessions to the manager until it holds at least the given number. */
    public void gatherSessions(ManagerNode manager, int count) {
        while (sessionsOn(manager) < count) {
            List<SimulatedNode> moved = liveNodes().filter(node -> !isOn(manager, node))
                    .limit(Math.min(JOIN_BATCH_SIZE, count - sessionsOn(manager))).toList();
            moved.forEach(node -> node.moveTo(manager.address()));
            Awaitility.await("nodes that move").atMost(JOIN_TIMEOUT)
                    .until(() -> moved.stream().allMatch(node -> isOn(manager, node)));
            moved.forEach(SimulatedNode::reachAllManagers);
        }
    }

    /** Returns the number of live nodes that assume that they have a session with the manager. */
    public long sessionsOn(ManagerNode manager) {
        return liveNodes().filter(node -> isOn(manager, node)).count();
    }

    private static boolean isOn(ManagerNode manager, SimulatedNode node) {
        return node.manager().equals(Optional.of(manager.address()));
    }

    /** Returns true if every live node has been welcomed by a manager other than the given one. */
    public boolean hasLeft(ManagerNode manager) {
        return liveNodes().allMatch(node -> node.manager().isPresent() && !isOn(manager, node));
    }

    /** Returns the number of attempts to open a session so far. */
    public long attempts() {
        return nodes.stream().mapToLong(SimulatedNode::attempts).sum();
    }

    /** Returns the number of messages with routes that the nodes have received so far. */
    public long routeMessages() {
        return nodes.stream().mapToLong(SimulatedNode::routeMessages).sum();
    }

    /** Returns the number of live nodes. */
    public int size() {
        return (int) liveNodes().count();
    }

    /** Simulates a power failure on {@code count} live nodes, and returns the number of tasks that they ran. */
    public long kill(int count) {
        List<SimulatedNode> killed = liveNodes().limit(count).toList();
        long tasks = killed.stream().flatMap(SimulatedNode::runningImages).count();
        killed.forEach(SimulatedNode::kill);
        return tasks;
    }

    /** Returns the number of tasks started so far. */
    public long startedTasks() {
        return nodes.stream().mapToLong(SimulatedNode::startedTasks).sum();
    }

    /** Returns the number of tasks running on live nodes. */
    public long runningTasks() {
        return nodes.stream().flatMap(SimulatedNode::runningImages).count();
    }

    /** Returns the number of tasks with the given image running on live nodes. */
    public long runningTasks(String image) {
        return nodes.stream().flatMap(SimulatedNode::runningImages).filter(image::equals).count();
    }

    /** Returns the number of live nodes that run a task. */
    public long nodesWithTasks() {
        return nodes.stream().filter(node -> node.runningImages().findAny().isPresent()).count();
    }

    private Stream<SimulatedNode> liveNodes() {
        return nodes.stream().filter(SimulatedNode::isAlive);
    }

    @Override
    public void close() throws IOException {
        nodes.forEach(SimulatedNode::close);
        taskPort.close();
    }
}
