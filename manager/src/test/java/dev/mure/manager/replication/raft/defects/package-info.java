/** One deterministic test for each defect of Ratis that an edit in {@code common/ratis} fixes. */
@NullMarked
package dev.mure.manager.replication.raft.defects;

import org.jspecify.annotations.NullMarked;
