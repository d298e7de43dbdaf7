/** Obtains a node's certificate, and renews it in time. */
@NullMarked
package dev.mure.trust.enrolment;

import org.jspecify.annotations.NullMarked;
