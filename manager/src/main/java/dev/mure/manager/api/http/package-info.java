/**
 * The HTTP server of a manager, on a Unix socket in its data directory and optionally on TCP. It serves the Control API
 * with the Connect protocol, bridged generically from the gRPC definitions, and the health endpoints. Further endpoints
 * are handlers passed to {@link dev.mure.manager.api.http.HttpApiServer}.
 *
 * <p>Related packages: {@code api} has the service definitions; Jetty implements HTTP. Handlers block and run on
 * virtual threads.
 */
@NullMarked
package dev.mure.manager.api.http;

import org.jspecify.annotations.NullMarked;
