/**
 * Obtains and renews the certificates of domains, and decides the requests that change domain settings.
 *
 * <p>Related packages: {@code planning.certificates} has the schedule; {@code acme} talks to other hosts.
 */
@NullMarked
package dev.mure.manager.operations.domain;

import org.jspecify.annotations.NullMarked;
