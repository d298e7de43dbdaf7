/** The Control API: what operators ask for. Each method is bound to what does it in the room of its subject; here is what they share. */
@NullMarked
package dev.mure.manager.api.control;

import org.jspecify.annotations.NullMarked;
