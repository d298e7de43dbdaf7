/**
 * Additions to a lab cluster that only Mure's own tests use: hosts in network namespaces, more images, and previous
 * versions.
 */
@NullMarked
package dev.mure.it.cluster;

import org.jspecify.annotations.NullMarked;
