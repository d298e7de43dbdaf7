package dev.mure.cli.command.lab.daemon;

import com.google.protobuf.ByteString;
import dev.mure.cli.command.lab.fault.Expectation;
import dev.mure.cli.command.lab.fault.NodeCondition;
import dev.mure.cli.command.lab.fault.LabSnapshot;
import dev.mure.cli.command.lab.fault.WriteLedger;
import dev.mure.cli.process.TimeSource;
import dev.mure.lab.LocalCluster;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.Polling;
import dev.mure.lab.control.ControlException;
import dev.mure.lab.control.ManagerDoor;
import dev.mure.node.Deadline;
import dev.mure.v1.CreateFileRequest;
import dev.mure.v1.CreateFileResponse;
import dev.mure.v1.FileKind;
import dev.mure.v1.Label;
import dev.mure.v1.ListNodesRequest;
import dev.mure.v1.ListNodesResponse;
import dev.mure.v1.Node;
import dev.mure.v1.NodeView;
import dev.mure.v1.RemoveFileRequest;
import dev.mure.v1.RemoveFileResponse;
import dev.mure.v1.UpdateNodeRequest;
import dev.mure.v1.UpdateNodeResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Supplier;

/**
 * A client that increments a counter in a label of the first node, to measure write latency and to detect lost writes.
 * It writes only for a short time after each fault, because every write produces an event that the lab's users see.
 */
final class WriteProbe {
    private static final String LABEL = "lab.writes";
    private static final String BALLAST = "lab-ballast";
    private static final int BALLAST_BYTES = 400_000;
    private static final Duration LIMIT = Duration.ofSeconds(2);
    private static final Duration PACE = Duration.ofMillis(100);
    private static final Duration ATTENTION = Duration.ofSeconds(5);

    private final LocalCluster cluster;
    private final Supplier<List<NodeCondition>> nodes;
    private final WriteLedger tally = new WriteLedger();
    /** Held for an entire write, unlike this object's monitor, which is held only briefly. */
    private final Object writing = new Object();
    private int turn;
    private boolean ballastMayBeThere;

    private Deadline attention = Deadline.in(Duration.ZERO);
    private OptionalLong waitingSince = OptionalLong.empty();
    private long longestWait;

    private WriteProbe(LocalCluster cluster, Supplier<List<NodeCondition>> nodes) {
        this.cluster = cluster;
        this.nodes = nodes;
    }

    static WriteProbe start(LocalCluster cluster, Supplier<List<NodeCondition>> nodes) {
        WriteProbe witness = new WriteProbe(cluster, nodes);
        // A cluster accepts its first config only while all managers are reachable.
        Polling.until("the first write", LocalCluster.SETTLE_LIMIT, () -> witness.write(1));
        Thread.ofPlatform().daemon().name("mure-witness").start(witness::run);
        return witness;
    }

    private void run() {
        while (true) {
            List<NodeCondition> now = nodes.get();
            // The Raft log preallocates space, so an idle cluster would not notice a full disk for hours.
            if (now.stream().anyMatch(node -> Expectation.writesToFullDisk(node, now))) {
                write(BALLAST_BYTES);
            } else if (attends()) {
                write();
            }
            TimeSource.SYSTEM.pause(PACE);
        }
    }

    /** Starts a period of writes and resets the longest wait; called right after each fault. */
    synchronized void attend() {
        attention = Deadline.in(ATTENTION);
        longestWait = 0;
    }

    private synchronized boolean attends() {
        return !attention.isOver() || waitingSince.isPresent();
    }

    synchronized LabSnapshot.Writes writes() {
        return tally.writes(Duration.ofNanos(Math.max(longestWait, waited())));
    }

    private synchronized long waited() {
        return waitingSince.isPresent() ? System.nanoTime() - waitingSince.getAsLong() : 0;
    }

    /** Attempts one write; returns true if it was acknowledged. */
    boolean write() {
        return write(0);
    }

    private boolean write(int ballastBytes) {
        synchronized (writing) {
            begun();
            try {
                ManagerDoor door = door();
                removeBallast(door);
                if (ballastBytes > 0) {
                    ballastMayBeThere = true;
                    door.call("CreateFile",
                            CreateFileRequest.newBuilder().setKind(FileKind.FILE_KIND_CONFIG).setName(BALLAST)
                                    .setData(ByteString.copyFrom(new byte[ballastBytes])).build(),
                            CreateFileResponse.parser(), LIMIT);
                    removeBallast(door);
                }
                count(door);
                return true;
            } catch (IOException | ControlException e) {
                turn++;
                return false;
            }
        }
    }

    /**
     * Returns the API of a manager that should respond. If none should, rotates through all managers to verify that
     * none does.
     */
    private ManagerDoor door() {
        List<ManagerNode> able =
                Expectation.candidates(nodes.get()).stream().map(node -> cluster.manager(node.name())).toList();
        List<ManagerNode> asked = able.isEmpty() ? cluster.managers() : able;
        return asked.get(Math.floorMod(turn, asked.size())).door();
    }

    private void count(ManagerDoor door) throws IOException {
        String first = cluster.managers().getFirst().name();
        Node node = door.call("ListNodes", ListNodesRequest.getDefaultInstance(), ListNodesResponse.parser(), LIMIT)
                .getNodesList().stream().map(NodeView::getNode).filter(one -> one.getName().equals(first)).findFirst()
                .orElseThrow(() -> new IOException(first + " was removed"));
        long value = node.getLabelsList().stream()
                .filter(label -> label.getKey().equals(LABEL) && label.getValue().matches("[0-9]{1,18}"))
                .mapToLong(label -> Long.parseLong(label.getValue())).sum();
        read(value);
        // Send the version, so that an abandoned write that arrives late cannot set the counter back.
        door.call("UpdateNode",
                UpdateNodeRequest.newBuilder().setNode(node.getId()).setSpecVersion(node.getSpecVersion())
                        .addAddLabels(Label.newBuilder().setKey(LABEL).setValue(Long.toString(value + 1))).build(),
                UpdateNodeResponse.parser(), LIMIT);
        acknowledged(value + 1);
    }

    private void removeBallast(ManagerDoor door) throws IOException {
        if (!ballastMayBeThere) {
            return;
        }
        try {
            door.call("RemoveFile",
                    RemoveFileRequest.newBuilder().setKind(FileKind.FILE_KIND_CONFIG).setFile(BALLAST).build(),
                    RemoveFileResponse.parser(), LIMIT);
        } catch (ControlException e) {
            if (e.passes()) {
                throw e;
            }
        }
        ballastMayBeThere = false;
    }

    private synchronized void begun() {
        waitingSince = OptionalLong.of(waitingSince.orElseGet(System::nanoTime));
    }

    private synchronized void read(long value) {
        tally.read(value);
    }

    private synchronized void acknowledged(long value) {
        tally.acknowledged(value);
        longestWait = Math.max(longestWait, waited());
        waitingSince = OptionalLong.empty();
    }
}
