package dev.mure.lab;

import dev.mure.client.MureClient;
import dev.mure.lab.internal.Internal;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;

/**
 * A cluster of managers {@code m1}, {@code m2} … and agents {@code a1}, {@code a2} …, run as local processes in one
 * temporary directory. All of them and their tasks are killed when the cluster is closed or this JVM exits. Only one
 * thread at a time may modify the cluster. Start one with {@link Lab#start(int, int)}.
 */
public final class LocalCluster implements AutoCloseable {

    private final ClusterHarness harness;

    @Internal
    public LocalCluster(ClusterHarness harness) {
        this.harness = harness;
    }

    /** Returns the {@link ManagerNode#endpoint} of each manager. */
    public List<String> endpoints() {
        return harness.endpoints();
    }

    /** Returns a file with an admin client certificate. The first call creates the file, which requires a leader. */
    public Path certificate() {
        return harness.certificate();
    }

    /**
     * Returns a Control API client that uses the socket of whichever manager responds. It does not have to be closed.
     */
    public MureClient control() {
        return harness.control();
    }

    /** Returns a CLI configured with all managers. */
    public MureCli cli() {
        return harness.cli();
    }

    /** Same as {@link #awaitLeader}; reads better where no election is expected. */
    public ManagerNode leader() {
        return harness.leader();
    }

    /** Waits until a running manager is the leader, and returns it. */
    public ManagerNode awaitLeader() {
        return harness.awaitLeader();
    }

    /** Returns a running manager that is not the leader. */
    public ManagerNode follower() {
        return harness.follower();
    }

    /** Returns the manager with this name. */
    public ManagerNode manager(String name) {
        return harness.manager(name);
    }

    /** Returns all managers, including stopped ones. */
    public List<ManagerNode> managers() {
        return harness.managers();
    }

    /** Returns the agent with this name. */
    public MureProcess agent(String name) {
        return harness.agent(name);
    }

    /** Returns all agents, including stopped ones. */
    public List<MureProcess> agents() {
        return harness.agents();
    }

    /**
     * Kills a node and its tasks, as if its machine had died; {@link MureProcess#kill} leaves the tasks running.
     * {@link #restore()} starts the node again.
     */
    public void powerOff(String node) {
        harness.powerOff(node);
    }

    /** Partitions a manager's node from all other nodes. */
    public void cut(ManagerNode manager) {
        harness.cut(manager);
    }

    /** Partitions the network between two groups of nodes, given by name. */
    public void cut(Collection<String> sideA, Collection<String> sideB) {
        harness.cut(sideA, sideB);
    }

    /** Returns any node's clock. */
    public SteppedClock clock(String node) {
        return harness.clock(node);
    }

    /** Returns a manager's disk. Requires root. */
    public SmallDisk disk(ManagerNode manager) {
        return harness.disk(manager);
    }

    /** Takes a snapshot of a manager or agent, running or not. A running one is paused for a moment. */
    public NodeSnapshot snapshot(String node) {
        return harness.snapshot(node);
    }

    /**
     * Puts a node back to a snapshot, as with a virtual machine: kills the node and its tasks, and replaces its data. A
     * node that was running starts again; a dead one stays dead.
     */
    public void restore(NodeSnapshot snapshot) {
        harness.restore(snapshot);
    }

    /** Same as {@link #cloneNode(NodeSnapshot)} with a snapshot taken now. */
    public MureProcess cloneNode(String node) {
        return harness.cloneNode(harness.snapshot(node));
    }

    /**
     * Starts a copy of a node on another machine, with the original's configuration and none of its tasks running. The
     * other nodes still reach the original. The clone of {@code m2} is named {@code m2-clone} in cuts and logs.
     */
    public MureProcess cloneNode(NodeSnapshot snapshot) {
        return harness.cloneNode(snapshot);
    }

    /**
     * Heals all partitions, frees the disks, resets the clocks and removes the clones. For processes, use
     * {@link #restore()}.
     */
    public void heal() {
        harness.heal();
    }

    /**
     * Recovers the cluster after a test: releases held tasks, resumes or restarts all processes, and waits until they
     * are ready.
     */
    public void restore() {
        harness.restore();
    }

    /** Returns the port on 127.0.0.1 at which the agents serve domains over HTTP, while a service has a domain. */
    public int httpPort() {
        return harness.httpPort();
    }

    /** Returns the counterpart of {@link #httpPort} for HTTPS. */
    public int httpsPort() {
        return harness.httpsPort();
    }

    /** Returns the images that agents can run as plain processes. */
    public ProcessImages images() {
        return harness.images();
    }

    /** Returns the control for the tasks of the controllable {@link #images}. */
    public TaskControl taskControl() {
        return harness.taskControl();
    }

    /** Returns the logs of all managers, agents and tasks, for a failure report. */
    public ClusterLogs logs() {
        return harness.logs();
    }

    @Override
    public void close() {
        harness.close();
    }

    /** Returns the implementation. */
    @Internal
    public ClusterHarness harness() {
        return harness;
    }
}
