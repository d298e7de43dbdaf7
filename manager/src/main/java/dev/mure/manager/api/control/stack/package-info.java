/**
 * Applications as one: a deployment is checked whole, then the leader goes through its services, with the same decisions that requests for single
 * ones lead to. How far it is stands in the state, so the next leader goes on.
 */
@NullMarked
package dev.mure.manager.api.control.stack;

import org.jspecify.annotations.NullMarked;
