/**
 * Feature levels: the features that this release supports and older ones do not, and the messages that use them. Also
 * holds the helpers for the schema that all executables share.
 */
@NullMarked
package dev.mure.features;

import org.jspecify.annotations.NullMarked;
