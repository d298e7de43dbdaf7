/**
 * What the other doors share: who calls, what a refusal is called in gRPC, pages and requests that are answered once, and the ports to the applied
 * state, to the leader and to its reports.
 */
@NullMarked
package dev.mure.manager.api.common;

import org.jspecify.annotations.NullMarked;
