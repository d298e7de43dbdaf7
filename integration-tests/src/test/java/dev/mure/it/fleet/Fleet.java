package dev.mure.it.fleet;

import dev.mure.lab.LocalCluster;
import dev.mure.lab.ManagerNode;
import dev.mure.trust.JoinToken;
import dev.mure.v1.CertificateRole;
import dev.mure.v1.NodeState;
import dev.mure.v1.NodeView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/** Simulated nodes of a cluster. What runs on them is counted here, so that looking costs the managers nothing. */
public final class Fleet implements AutoCloseable {

    /** So many join at a time: managers limit what one address may ask for without a certificate. */
    private static final int WAVE = 50;
    private static final Duration WAVE_LIMIT = Duration.ofMinutes(2);

    private final LocalCluster cluster;
    private final List<SimulatedNode> nodes = new ArrayList<>();

    /** Without nodes yet. */
    public Fleet(LocalCluster cluster) {
        this.cluster = cluster;
    }

    /** Lets nodes join until there are so many, and waits until all are ready. */
    public void growTo(int size) {
        JoinToken token = JoinToken.parse(cluster.reader().joinToken(CertificateRole.CERTIFICATE_ROLE_WORKER));
        List<String> managers = new ArrayList<>(cluster.managers().stream().map(ManagerNode::address).toList());
        while (nodes.size() < size) {
            String name = "w" + (nodes.size() + 1);
            Collections.rotate(managers, 1);
            nodes.add(new SimulatedNode(name, cluster.folder().resolve(name), token, List.copyOf(managers)));
            if (nodes.size() % WAVE == 0 || nodes.size() == size) {
                Awaitility.await("nodes that join").atMost(WAVE_LIMIT).until(this::isAttached);
            }
        }
    }

    /** Whether each living node has a session with a living manager, and no other node has one. */
    public boolean isAttached() {
        List<NodeView> listed = cluster.reader().nodes();
        List<String> serving = listed.stream().map(NodeView::getNode)
                .filter(node -> node.hasManager() && cluster.manager(node.getName()).process().isAlive())
                .map(node -> node.getId())
                .toList();
        return living().count() == listed.stream().map(NodeView::getNode)
                .filter(node -> node.getState() == NodeState.NODE_STATE_READY
                        && node.getSession().getLostClockMillis() == 0
                        && serving.contains(node.getSession().getManagerId()))
                .count();
    }

    /** So many of the living nodes lose their power. */
    public void kill(int count) {
        living().limit(count).toList().forEach(SimulatedNode::die);
    }

    /** How many tasks were started so far. */
    public long started() {
        return nodes.stream().mapToLong(SimulatedNode::started).sum();
    }

    /** How many tasks run on living nodes. */
    public long running() {
        return nodes.stream().flatMap(SimulatedNode::running).count();
    }

    /** How many of them run that image. */
    public long running(String image) {
        return nodes.stream().flatMap(SimulatedNode::running).filter(image::equals).count();
    }

    private Stream<SimulatedNode> living() {
        return nodes.stream().filter(SimulatedNode::isAlive);
    }

    @Override
    public void close() {
        nodes.forEach(SimulatedNode::close);
    }
}
