package dev.mure.manager.api.control;

import dev.mure.manager.api.common.SpecSamples;
import dev.mure.v1.DesiredState;
import dev.mure.v1.Label;
import dev.mure.v1.ListTasksRequest;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.PutNode;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;

/**
 * Base class with sample services, one of which has another's id as its name, and with helpers to add nodes and tasks.
 */
abstract class SampleServicesFixture extends ControlApiFixture {

    /** Uses a short timeout, so that calls that need a leader fail quickly when there is none. */
    SampleServicesFixture() {
        super(Duration.ofMillis(200));
    }

    @BeforeEach
    final void createServices() {
        addService("abc1", "web");
        addService("abc2", "db");
        addService("abc", "cache");
        addService("xyz1", "abc2");
    }

    void addService(String id, String name) {
        Service.Builder service =
                Service.newBuilder().setId(id).setName(name).setRevision(1)
                        .addLabels(Label.newBuilder().setKey("of").setValue(name));
        service.getReplicatedBuilder().setReplicas(2);
        manager.state.apply(
                Mutation.newBuilder()
                        .setPutRevision(Revision.newBuilder()
                                .setServiceId(id)
                                .setNumber(1)
                                .setTask(SpecSamples.redis(name, "redis:3").getTask()))
                        .build(),
                Mutation.newBuilder().setPutService(service).build());
    }

    void addRevision(String serviceId, long number, String image, boolean stable) {
        manager.state.apply(Mutation.newBuilder()
                .setPutRevision(Revision.newBuilder()
                        .setServiceId(serviceId)
                        .setNumber(number)
                        .setStable(stable)
                        .setTask(SpecSamples.redis("web", image).getTask()))
                .build());
    }

    void addNode(String id, String name) {
        manager.state.apply(Mutation.newBuilder()
                .setPutNode(PutNode.newBuilder().setId(id).setName(name).setAvailability(Node.Availability.ACTIVE))
                .build());
    }

    void addTask(String id, String serviceId, int slot, long revision, TaskState desired, TaskState observed,
            String nodeId) {
        manager.state.apply(Mutation.newBuilder()
                .setCreateTask(Task.newBuilder()
                        .setId(id)
                        .setServiceId(serviceId)
                        .setSlot(slot)
                        .setRevision(revision)
                        .setNodeId(nodeId)
                        .setDesired(DesiredState.newBuilder().setState(desired))
                        .setStatus(TaskStatus.newBuilder().setState(observed)))
                .build());
    }

    List<String> taskIds(ListTasksRequest request) {
        return control.listTasks(request).getTasksList().stream().map(view -> view.getTask().getId()).toList();
    }
}
