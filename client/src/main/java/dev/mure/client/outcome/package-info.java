/**
 * Internal: the rules that decide the outcome of an update and of a check. Managers and clients apply the same code,
 * because a client's manager may be too old to do so. The CLI loads these classes, so they must not use gRPC.
 */
@NullMarked
package dev.mure.client.outcome;

import org.jspecify.annotations.NullMarked;
