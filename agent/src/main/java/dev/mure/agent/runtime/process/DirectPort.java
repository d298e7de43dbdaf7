package dev.mure.agent.runtime.process;

import dev.mure.v1.PortConfig;

/** A host port on which the task's process listens directly, without a proxy or port mapping. */
record DirectPort(boolean udp, int target, int published) {

    static DirectPort of(PortConfig port) {
        return new DirectPort(port.getProtocol() == PortConfig.Protocol.UDP, port.getTargetPort(),
                port.getPublishedPort());
    }

    PortConfig toPortConfig() {
        return PortConfig.newBuilder()
                .setProtocol(udp ? PortConfig.Protocol.UDP : PortConfig.Protocol.TCP)
                .setTargetPort(target)
                .setPublishedPort(published)
                .setMode(PortConfig.PublishMode.HOST)
                .build();
    }
}
