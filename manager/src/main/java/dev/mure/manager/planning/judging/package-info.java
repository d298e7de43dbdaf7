/** Judges a rollout's new revision by comparing its responses with those of the older revisions. Pure. */
@NullMarked
package dev.mure.manager.planning.judging;

import org.jspecify.annotations.NullMarked;
