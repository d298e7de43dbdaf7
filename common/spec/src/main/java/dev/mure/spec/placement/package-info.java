/** Matches nodes against a service's constraints, platforms and generic resources. */
@NullMarked
package dev.mure.spec.placement;

import org.jspecify.annotations.NullMarked;
