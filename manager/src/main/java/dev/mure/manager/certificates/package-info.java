/**
 * Obtains and renews the certificates of domains, on the leader. Talks to other hosts, and commits the results.
 *
 * <p>Related packages: {@code planning.certificates} has the schedule.
 */
@NullMarked
package dev.mure.manager.certificates;

import org.jspecify.annotations.NullMarked;
