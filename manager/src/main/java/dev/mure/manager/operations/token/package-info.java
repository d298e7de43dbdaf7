/**
 * The tokens that tie a write to its plan. A token is derived from the state and from the write's decision, so nothing
 * is stored, and any leader can check it.
 */
@NullMarked
package dev.mure.manager.operations.token;

import org.jspecify.annotations.NullMarked;
