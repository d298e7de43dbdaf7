/** Services, jobs and stacks on real clusters. */
@NullMarked
package dev.mure.it.services;

import org.jspecify.annotations.NullMarked;
