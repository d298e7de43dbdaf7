/** The cluster as this manager sees it: who leads, who answers, who was removed. */
@NullMarked
package dev.mure.manager.lifecycle.cluster;

import org.jspecify.annotations.NullMarked;
