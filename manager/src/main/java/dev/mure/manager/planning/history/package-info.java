/** Records lost history, holds the affected nodes, and plans the acceptance of the loss. Pure. */
@NullMarked
package dev.mure.manager.planning.history;

import org.jspecify.annotations.NullMarked;
