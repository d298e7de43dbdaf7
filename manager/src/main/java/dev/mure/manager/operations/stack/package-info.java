/**
 * Stack deployments. A deployment is validated as a whole; the leader then updates its services in order, with the same
 * decisions as requests for single services. Progress is stored in the state, so the next leader can continue.
 */
@NullMarked
package dev.mure.manager.operations.stack;

import org.jspecify.annotations.NullMarked;
