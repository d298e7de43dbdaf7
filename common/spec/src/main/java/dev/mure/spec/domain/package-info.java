/** The domains of a service: their notation, normal form, labels and conflicts. */
@NullMarked
package dev.mure.spec.domain;

import org.jspecify.annotations.NullMarked;
