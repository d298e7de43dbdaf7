/** What managers ask of each other. */
@NullMarked
package dev.mure.manager.api.peer;

import org.jspecify.annotations.NullMarked;
