/**
 * Checks the domains of services, and decides the requests that change domain settings or renew a certificate.
 *
 * <p>Related packages: {@code certificates} obtains the certificates.
 */
@NullMarked
package dev.mure.manager.operations.domain;

import org.jspecify.annotations.NullMarked;
