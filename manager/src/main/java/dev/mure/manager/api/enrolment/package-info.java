/** Issues node certificates, and determines which certificate each node should have. */
@NullMarked
package dev.mure.manager.api.enrolment;

import org.jspecify.annotations.NullMarked;
