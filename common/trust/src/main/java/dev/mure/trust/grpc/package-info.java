/** Certificates over gRPC: TLS channels, and the calls by which a node obtains its certificate from a manager. */
@NullMarked
package dev.mure.trust.grpc;

import org.jspecify.annotations.NullMarked;
