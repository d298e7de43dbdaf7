/** Finds the problems of services, their slots, and their rollouts and deployments. */
@NullMarked
package dev.mure.manager.planning.explain.services;

import org.jspecify.annotations.NullMarked;
