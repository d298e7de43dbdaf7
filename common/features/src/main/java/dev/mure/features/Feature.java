package dev.mure.features;

import com.google.protobuf.Descriptors.Descriptor;
import dev.mure.v1.FeatureOptions;
import dev.mure.v1.ManagerRole;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.ServeOrder;
import dev.mure.v1.TaskSpec;

/**
 * The features that code checks for by name, each with the {@link FeatureLevel} that introduced it. The level comes
 * from the schema if a field there declares it.
 */
public enum Feature {
    /** Leaders enforce the quota of the state. */
    STATE_QUOTA(22),
    /** Leaders compare the configs that a deployer sends, rather than deny them. */
    CONFIG_COMPARISON(22),
    /** Leaders check the token of a plan. */
    PLAN_TOKENS(22),
    /** Agents copy the volumes of a group in one pause. */
    BACKUP_GROUPS(ServeOrder.getDescriptor(), ServeOrder.GROUP_ID_FIELD_NUMBER),
    /** Agents run a primary command, and answer role queries. */
    PRIMARY_COMMAND(TaskSpec.getDescriptor(), TaskSpec.PRIMARY_COMMAND_FIELD_NUMBER);

    private final int level;

    Feature(int level) {
        this.level = level;
    }

    Feature(Descriptor message, int fieldNumber) {
        this(message.findFieldByNumber(fieldNumber).getOptions().getExtension(FeatureOptions.sinceLevel));
    }

    public int level() {
        return level;
    }

    public boolean isSupportedBy(NodeDescription agent) {
        return agent.getFeatureLevel() >= level;
    }

    public boolean isSupportedBy(ManagerRole manager) {
        return manager.getFeatureLevel() >= level;
    }
}
