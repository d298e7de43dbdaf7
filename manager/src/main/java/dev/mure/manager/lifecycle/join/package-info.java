/** Creating or joining a cluster as a manager: enrolment, admission and standby, with their calls and timeouts. */
@NullMarked
package dev.mure.manager.lifecycle.join;

import org.jspecify.annotations.NullMarked;
