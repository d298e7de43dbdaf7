/**
 * Plans the deployment of stacks, which are groups of services deployed as a unit: determines which service is next and
 * whether one has failed. The changes themselves are the same as those of the corresponding single-service requests.
 * Pure.
 */
@NullMarked
package dev.mure.manager.planning.stack;

import org.jspecify.annotations.NullMarked;
