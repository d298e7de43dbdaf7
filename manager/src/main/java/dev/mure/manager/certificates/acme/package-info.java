/**
 * The client of ACME authorities. The only package that uses acme4j, whose classes are loaded with the first order.
 */
@NullMarked
package dev.mure.manager.certificates.acme;

import org.jspecify.annotations.NullMarked;
