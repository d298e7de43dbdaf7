package dev.mure.manager.state.store;

import dev.mure.v1.ContainerSpec;
import dev.mure.v1.Domain;
import dev.mure.v1.LifecycleHook;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;

/**
 * Estimates the heap that the records of the state occupy, with their index entries. The estimates depend only on the
 * content, so they are equal on all managers, and are cheap, because a message caches its serialized size.
 *
 * <p>The cluster object, events and request ids are not counted: their number is bounded, and a removal must not
 * enlarge the state.
 */
final class RecordSizes {

    // The measured overhead of a typical record beyond its serialized size.
    private static final long TASK = 300;
    private static final long SERVICE = 1_000;
    private static final long REVISION = 1_000;
    private static final long OTHER = 400;

    // The overhead of a list element, which is most of the heap of a long list of short values.
    private static final long STRING = 44;
    private static final long MESSAGE = 120;

    /** Heap per serialized byte of a record that consists of small messages. */
    private static final long EXPANSION = 3;

    private RecordSizes() {}

    static long of(Task task) {
        long output = 0;
        for (int i = 0; i < task.getStatus().getLastOutputCount(); i++) {
            output += task.getStatus().getLastOutput(i).length();
        }
        return TASK + EXPANSION * (task.getSerializedSize() - output) + output
                + STRING * task.getStatus().getLastOutputCount();
    }

    static long of(Service service) {
        long size = SERVICE + service.getSerializedSize() + MESSAGE * (service.getLabelsCount()
                + service.getEndpoint().getPortsCount() + service.getEndpoint().getDomainsCount()
                + service.getSentFieldsCount());
        for (Domain domain : service.getEndpoint().getDomainsList()) {
            size += STRING * (domain.getAllowCount() + domain.getHeaderCount());
        }
        return size;
    }

    static long of(Revision revision) {
        TaskSpec task = revision.getTask();
        ContainerSpec container = task.getContainer();
        int strings = container.getEnvCount() + container.getCommandCount() + container.getArgsCount()
                + container.getHostsCount() + container.getGroupsCount() + task.getPlacement().getConstraintsCount();
        int messages = container.getLabelsCount() + container.getMountsCount() + container.getSecretsCount()
                + container.getConfigsCount() + container.getSysctlsCount() + task.getNetworksCount()
                + task.getPortsCount() + revision.getSentFieldsCount();
        for (LifecycleHook hook : task.getPreStopList()) {
            strings += hook.getCommandCount() + hook.getEnvCount();
            messages++;
        }
        return REVISION + revision.getSerializedSize() + STRING * strings + MESSAGE * messages;
    }

    static long of(NamedObject object) {
        return object.hasSecret() || object.hasConfig()
                ? OTHER + object.getSerializedSize() + MESSAGE * object.getLabelsCount()
                : OTHER + EXPANSION * object.getSerializedSize();
    }

    static long of(Node node) {
        return OTHER + EXPANSION * node.getSerializedSize();
    }

    static long of(Rollout rollout) {
        return OTHER + EXPANSION * rollout.getSerializedSize();
    }
}
