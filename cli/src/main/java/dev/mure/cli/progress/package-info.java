/**
 * Follows a service until it converges. {@link Convergence} evaluates the managers' updates, a {@link ProgressDisplay}
 * shows the progress, and {@link ServiceFollower} connects the two.
 */
@NullMarked
package dev.mure.cli.progress;

import org.jspecify.annotations.NullMarked;
