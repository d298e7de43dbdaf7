/**
 * The Control API, which operators call. Each subpackage binds the methods for its subject to their handlers; this
 * package has the shared code.
 */
@NullMarked
package dev.mure.manager.api.control;

import org.jspecify.annotations.NullMarked;
