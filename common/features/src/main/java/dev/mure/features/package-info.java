/** Feature levels: the features that this release supports and older ones do not, and the messages that use them. */
@NullMarked
package dev.mure.features;

import org.jspecify.annotations.NullMarked;
