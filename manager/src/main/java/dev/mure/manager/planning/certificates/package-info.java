/**
 * Decides when the certificate of a domain name is obtained, renewed or deleted, within the rate limits of ACME
 * authorities. Pure: every result is a function of the state and the wall time.
 *
 * <p>Related packages: {@code manager.certificates} performs the steps; {@code traffic} sends the results to the nodes.
 */
@NullMarked
package dev.mure.manager.planning.certificates;

import org.jspecify.annotations.NullMarked;
