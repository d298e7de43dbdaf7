/** Rollout policies: their flags and their formatting. */
@NullMarked
package dev.mure.cli.command.policy;

import org.jspecify.annotations.NullMarked;
