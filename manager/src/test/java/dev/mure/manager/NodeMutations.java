package dev.mure.manager;

import dev.mure.features.FeatureLevel;
import dev.mure.v1.ManagerRole;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.OpenSession;
import dev.mure.v1.PutNode;
import dev.mure.v1.SetManagerRole;

/** Mutations that add nodes, manager roles and sessions to a state. */
public final class NodeMutations {

    private NodeMutations() {}

    public static Mutation node(String id) {
        return Mutation.newBuilder()
                .setPutNode(PutNode.newBuilder().setId(id).setName(id).setAvailability(Node.Availability.ACTIVE))
                .build();
    }

    public static Mutation manager(String id) {
        return Mutation.newBuilder()
                .setSetManagerRole(SetManagerRole.newBuilder()
                        .setNodeId(id)
                        .setRole(ManagerRole.newBuilder().setRaftPeerId(id + "-1")))
                .build();
    }

    /** Describes an agent of this release. One that reports no feature level would be held. */
    public static NodeDescription.Builder agent() {
        return NodeDescription.newBuilder().setFeatureLevel(FeatureLevel.CURRENT);
    }

    /** Opens a session between the node's agent and a manager. */
    public static Mutation session(String id, String manager) {
        return Mutation.newBuilder()
                .setOpenSession(OpenSession.newBuilder().setNodeId(id).setSessionId("s-" + id).setManagerId(manager)
                        .setDescription(agent()))
                .build();
    }
}
