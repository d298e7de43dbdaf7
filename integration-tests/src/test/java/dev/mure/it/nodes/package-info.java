/** Managers and agents that join, leave, change roles, fail and recover. */
@NullMarked
package dev.mure.it.nodes;

import org.jspecify.annotations.NullMarked;
