/** The manager: replicates the cluster state, runs the planners on it, and serves agents and clients. */
@NullMarked
package dev.mure.manager;

import org.jspecify.annotations.NullMarked;
