package dev.mure.agent.routes;

import dev.mure.v1.Domain;
import dev.mure.v1.IngressPort;
import dev.mure.v1.PortConfig;
import dev.mure.v1.RouteTarget;
import dev.mure.v1.TargetPort;

/** Finds the port at which one task serves a published port or a domain. During an update, old tasks keep theirs. */
public final class TargetPortLookup {

    private TargetPortLookup() {}

    public static int of(RouteTarget task, IngressPort port) {
        for (TargetPort own : task.getTargetPortsList()) {
            if (own.getDomain().isEmpty() && own.getPublishedPort() == port.getPublishedPort()
                    && own.getUdp() == (port.getProtocol() == PortConfig.Protocol.UDP)) {
                return own.getTarget();
            }
        }
        return port.getTargetPort();
    }

    public static int of(RouteTarget task, Domain domain) {
        for (TargetPort own : task.getTargetPortsList()) {
            if (own.getDomain().equals(domain.getName() + domain.getPath())) {
                return own.getTarget();
            }
        }
        return domain.getTarget();
    }
}
