/**
 * The client stack shared by the CLI, the client library and the lab: one HTTP/1.1 codec, the Connect protocol on top
 * of it, one retry policy, the monitoring and resumption of streams, and the assembly of {@code WatchCluster}.
 * Programs should use {@code dev.mure.client.MureClient} instead.
 *
 * <p>
 * The CLI has no gRPC on its class path and loads these classes for every command. They must not use gRPC, Netty,
 * {@code java.net.http} or selectors, each of which takes longer to load than a whole command takes to run.
 */
@NullMarked
package dev.mure.client.transport;

import org.jspecify.annotations.NullMarked;
