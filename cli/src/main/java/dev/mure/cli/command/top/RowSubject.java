package dev.mure.cli.command.top;

import dev.mure.v1.NodeSummary;
import dev.mure.v1.ServiceSummary;

/**
 * The object that a row represents.
 *
 * @param id the id of the service or node; for the cluster, the cause of its problem
 */
record RowSubject(Kind kind, String id) {

    enum Kind {
        CLUSTER, NODE, SERVICE
    }

    static RowSubject of(ServiceSummary service) {
        return new RowSubject(Kind.SERVICE, service.getId());
    }

    static RowSubject of(NodeSummary node) {
        return new RowSubject(Kind.NODE, node.getId());
    }
}
