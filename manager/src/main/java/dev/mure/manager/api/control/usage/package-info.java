/** What tasks really use: asked of their nodes for whoever wants to know, and kept nowhere. */
@NullMarked
package dev.mure.manager.api.control.usage;

import org.jspecify.annotations.NullMarked;
