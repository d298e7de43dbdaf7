/** The decisions that add and remove receivers of notifications. */
@NullMarked
package dev.mure.manager.operations.receiver;

import org.jspecify.annotations.NullMarked;
