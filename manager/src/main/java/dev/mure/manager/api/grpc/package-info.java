/** The gRPC server, with authentication, authorization, limits and call logging. */
@NullMarked
package dev.mure.manager.api.grpc;

import org.jspecify.annotations.NullMarked;
