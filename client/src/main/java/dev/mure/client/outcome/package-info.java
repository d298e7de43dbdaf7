/**
 * Internal: the rules that decide the outcome of an update and of a check, and the counts that managers and clients
 * share. The CLI loads these classes, so they must not use gRPC.
 */
@NullMarked
package dev.mure.client.outcome;

import org.jspecify.annotations.NullMarked;
