/** The state as it concerns deploy certificates: their records, and what their holders can see and reach. */
@NullMarked
package dev.mure.manager.planning.access;

import org.jspecify.annotations.NullMarked;
