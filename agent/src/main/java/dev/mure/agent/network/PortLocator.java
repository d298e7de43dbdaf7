package dev.mure.agent.network;

import dev.mure.v1.IngressPort;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;

/** Knows where published ports and the tasks behind them are. */
public interface PortLocator {

    /** Where this machine reaches a task at such a port; empty if it is not here. May block. */
    Optional<InetSocketAddress> of(String taskId, IngressPort port) throws InterruptedException;

    /** Addresses of this machine that a text means, which is an address or an interface's name. Empty: all of them. */
    List<InetAddress> ownAddresses(String text);
}
