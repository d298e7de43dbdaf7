package dev.mure.cli.command.top;

import dev.mure.v1.NodeSummary;
import dev.mure.v1.ServiceSummary;

/**
 * What a row is about.
 *
 * @param id of the service or node; for the cluster the cause of its trouble
 */
record Subject(Kind kind, String id) {

    enum Kind {
        CLUSTER, NODE, SERVICE
    }

    static Subject of(ServiceSummary service) {
        return new Subject(Kind.SERVICE, service.getId());
    }

    static Subject of(NodeSummary node) {
        return new Subject(Kind.NODE, node.getId());
    }
}
