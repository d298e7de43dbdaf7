/** The gRPC door: who comes in, what each may call, and what is written down of it. */
@NullMarked
package dev.mure.manager.api.grpc;

import org.jspecify.annotations.NullMarked;
