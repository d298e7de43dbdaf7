/** Tokens, certificates and keys. */
@NullMarked
package dev.mure.manager.api.control.trust;

import org.jspecify.annotations.NullMarked;
