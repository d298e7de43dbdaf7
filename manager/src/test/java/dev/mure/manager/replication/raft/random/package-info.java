/**
 * A randomized test of Raft's safety rules. Start reading at {@code RandomFaultsTest} and {@code Round}.
 *
 * <p>{@code Nemesis} and {@code Operator} disturb a cluster. The network, the disks and the logs publish each
 * {@code Event} to {@code Faults}, which delays or drops it. The classes named {@code ...Invariants} check the rules.
 */
@NullMarked
package dev.mure.manager.replication.raft.random;

import org.jspecify.annotations.NullMarked;
