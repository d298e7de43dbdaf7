/** The Control API calls for nodes, including how a manager leaves the cluster. */
@NullMarked
package dev.mure.manager.api.control.node;

import org.jspecify.annotations.NullMarked;
