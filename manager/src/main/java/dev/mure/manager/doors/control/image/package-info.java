/** What images declare about themselves, and the checks of a spec against it. */
@NullMarked
package dev.mure.manager.doors.control.image;

import org.jspecify.annotations.NullMarked;
