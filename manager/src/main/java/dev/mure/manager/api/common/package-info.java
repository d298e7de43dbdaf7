/**
 * Code shared by the API packages: caller identity, mapping of rejections to gRPC statuses, pagination, idempotent
 * requests, and the ports to the applied state, the leader and agent reporting.
 */
@NullMarked
package dev.mure.manager.api.common;

import org.jspecify.annotations.NullMarked;
