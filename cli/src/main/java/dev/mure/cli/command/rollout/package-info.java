/** {@code mure rollout …}: inspects and controls the rollouts of services. */
@NullMarked
package dev.mure.cli.command.rollout;

import org.jspecify.annotations.NullMarked;
