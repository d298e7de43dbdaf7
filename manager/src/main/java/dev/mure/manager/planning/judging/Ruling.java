package dev.mure.manager.planning.judging;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mutation;
import java.util.List;

/** A judge's result for one rollout, which is yet to be committed. */
public interface Ruling {

    /** Returns the mutation that writes the rollout; none if it has moved on in the meantime, or is unchanged. */
    List<Mutation> mutations(ClusterState pending);
}
