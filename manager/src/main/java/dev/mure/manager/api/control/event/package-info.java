/** Streams cluster events to clients. */
@NullMarked
package dev.mure.manager.api.control.event;

import org.jspecify.annotations.NullMarked;
