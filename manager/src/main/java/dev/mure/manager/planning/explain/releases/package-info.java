/** Finds the release that is to blame for failing requests, and recommends a repair. */
@NullMarked
package dev.mure.manager.planning.explain.releases;

import org.jspecify.annotations.NullMarked;
