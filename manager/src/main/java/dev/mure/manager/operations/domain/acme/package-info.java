/**
 * Talks to other hosts on behalf of certificates: to ACME authorities, and to the addresses of a name. The only package
 * that uses acme4j, whose classes are loaded with the first order.
 */
@NullMarked
package dev.mure.manager.operations.domain.acme;

import org.jspecify.annotations.NullMarked;
