package dev.mure.features;

import com.google.protobuf.Descriptors.Descriptor;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.Domain;
import dev.mure.v1.DomainSettings;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.FeatureOptions;
import dev.mure.v1.LogRange;
import dev.mure.v1.ManagerMessage;
import dev.mure.v1.ManagerRole;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Network;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.Revision;
import dev.mure.v1.Route;
import dev.mure.v1.ServeOrder;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.VolumeOrder;

/**
 * The features that code checks for by name, each with the {@link FeatureLevel} that introduced it. The level comes
 * from the schema if a field there declares it.
 */
public enum Feature {
    AGENT_QUERIES(4),
    /** Managers store events. While one lacks this feature, none stores any, because their states would diverge. */
    EVENTS(7),
    ROUTE_TARGET_CHANGES(Route.getDescriptor(), Route.TARGET_CHANGES_FIELD_NUMBER),
    CONTINUED_RUNS(Revision.getDescriptor(), Revision.CONTINUES_RUN_FIELD_NUMBER),
    NETWORK_LAYOUTS(Network.getDescriptor(), Network.LAYOUT_FIELD_NUMBER),
    /** Managers derive an event when a network is marked as removed. */
    MARKED_NETWORK_EVENTS(10),
    PLACEMENT_PLATFORMS(10),
    IMAGE_DETAILS_QUERY(10),
    HOST_PATH_QUERY(11),
    VOLUME_QUERY(18),
    PUSHED_IMAGES(NamedObject.getDescriptor(), NamedObject.IMAGE_FIELD_NUMBER),
    SECURITY_OPTIONS(ContainerSpec.getDescriptor(), ContainerSpec.SECURITY_OPTIONS_FIELD_NUMBER),
    DOMAINS(EndpointSpec.getDescriptor(), EndpointSpec.DOMAINS_FIELD_NUMBER),
    DOMAIN_HANDOVER(13),
    /** Agents probe the targets of domains. */
    DOMAIN_PROBES(13),
    /** Managers store the outcomes of requests that changed nothing. */
    NO_OP_RECORDS(13),
    PROXY_PROTOCOL(DomainSettings.getDescriptor(), DomainSettings.PROXY_PROTOCOL_FIELD_NUMBER),
    VOLUME_ORDERS(ManagerMessage.getDescriptor(), ManagerMessage.VOLUME_ORDERS_FIELD_NUMBER),
    /** Agents check repositories, know their numbers, and spare protected snapshots. */
    VERIFIED_BACKUPS(VolumeOrder.getDescriptor(), VolumeOrder.VERIFY_FIELD_NUMBER),
    BACKUP_MOVES(VolumeOrder.getDescriptor(), VolumeOrder.COPY_REPOSITORY_FIELD_NUMBER),
    /** Agents resolve the host names of tasks. */
    TASK_HOSTNAMES(18),
    /** Agents save the logs of all tasks that end, and filter logs. */
    LOG_SEARCH(LogRange.getDescriptor(), LogRange.GREP_FIELD_NUMBER),
    LOG_SEARCH_IGNORING_CASE(LogRange.getDescriptor(), LogRange.IGNORE_CASE_FIELD_NUMBER),
    /** Agents ask for a lower mesh number, and rebuild their bridges for it. */
    RENUMBERING(21),
    /** Leaders enforce the quota of the state. */
    STATE_QUOTA(22),
    /** Leaders compare the configs that a deployer sends, rather than deny them. */
    CONFIG_COMPARISON(22),
    /** Leaders check the token of a plan. */
    PLAN_TOKENS(22),
    /** Agents copy the volumes of a group in one pause. */
    BACKUP_GROUPS(ServeOrder.getDescriptor(), ServeOrder.GROUP_ID_FIELD_NUMBER),
    /** Agents run a primary command, and answer role queries. */
    PRIMARY_COMMAND(TaskSpec.getDescriptor(), TaskSpec.PRIMARY_COMMAND_FIELD_NUMBER),
    ALLOW_LISTS(Domain.getDescriptor(), Domain.ALLOW_FIELD_NUMBER);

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
