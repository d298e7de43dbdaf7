package dev.mure.lab;

import dev.mure.lab.internal.Internal;
import java.time.Duration;
import java.util.List;

/** The network that connects the processes of a cluster. */
@Internal
public interface Network extends AutoCloseable {

    /**
     * The place where a process runs.
     *
     * @param address the address at which other nodes reach the host
     * @param launcher the command line prefix that runs a command on the host
     */
    record Host(String address, List<String> launcher) {}

    /** Returns the host of a node, creating it if necessary. */
    Host host(String node);

    /** Returns true if each node has its own network stack, so that its ports conflict with no other host's. */
    default boolean hasSeparateHosts() {
        return false;
    }

    /** Registers a port on which a node is going to listen. */
    default void serve(String node, int port) {}

    /** Blocks all traffic from one node to another; the opposite direction stays open. */
    void cut(String from, String to);

    /** Blocks all traffic between two nodes. */
    default void separate(String one, String other) {
        cut(one, other);
        cut(other, one);
    }

    /** Drops a percentage of the packets sent to a host. */
    default void dropPackets(String to, int percent) {
        throw new UnsupportedOperationException("this network does not support packet loss");
    }

    /** Limits a host's outgoing bandwidth, and drops packets that would be queued for more than half a second. */
    default void throttle(String from, int kilobitsPerSecond) {
        throw new UnsupportedOperationException("this network does not support slow links");
    }

    /** Delays the packets sent to a host. */
    default void delay(String to, Duration time) {
        throw new UnsupportedOperationException("this network does not support packet delay");
    }

    /** Resets a host's open TCP connections to other hosts, at both ends. New connections are not affected. */
    default void resetConnections(String node) {
        throw new UnsupportedOperationException("this network does not support connection resets");
    }

    /** Removes all partitions, loss, throttling and delays. */
    void heal();

    @Override
    void close();

    /** Puts all nodes on this host's loopback interface. */
    record Loopback() implements Network {

        private static final Host LOCALHOST = new Host("127.0.0.1", List.of());

        @Override
        public Host host(String node) {
            return LOCALHOST;
        }

        @Override
        public void cut(String from, String to) {
            throw new UnsupportedOperationException("all nodes are on one host");
        }

        @Override
        public void heal() {}

        @Override
        public void close() {}
    }
}
