/** How nodes get certificates, and hear which ones they are to have. */
@NullMarked
package dev.mure.manager.api.enrolment;

import org.jspecify.annotations.NullMarked;
