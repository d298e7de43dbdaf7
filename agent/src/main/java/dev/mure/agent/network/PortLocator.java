package dev.mure.agent.network;

import dev.mure.v1.IngressPort;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;

/** Resolves the local addresses of published ports and of the tasks behind them. */
public interface PortLocator {

    /**
     * Returns the address at which this host reaches a task for a published port; empty if the task is not on this
     * node. May block.
     */
    Optional<InetSocketAddress> taskAddress(String taskId, IngressPort port) throws InterruptedException;

    /** Returns the host's addresses that match an IP address or an interface name; an empty string matches all. */
    List<InetAddress> hostAddresses(String addressOrInterface);
}
