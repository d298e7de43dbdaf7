/** This manager's view of the cluster: the leader, the reachability of the other managers, and removed members. */
@NullMarked
package dev.mure.manager.lifecycle.cluster;

import org.jspecify.annotations.NullMarked;
