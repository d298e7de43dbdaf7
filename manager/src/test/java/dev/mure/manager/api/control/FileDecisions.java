package dev.mure.manager.api.control;

import com.google.protobuf.ByteString;
import dev.mure.manager.operations.object.CreateFile;
import dev.mure.manager.operations.object.RemoveFile;
import dev.mure.manager.operations.object.UpdateFile;
import dev.mure.manager.operations.service.PinnedFiles;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.template.TaskTemplate;
import dev.mure.v1.CreateFileRequest;
import dev.mure.v1.FileKind;
import dev.mure.v1.RemoveFileRequest;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.UpdateFileRequest;

/** Exposes the Control API's decisions on secrets and configs to tests in other packages. */
public final class FileDecisions {

    private FileDecisions() {}

    public static Decision<?> create(String id, FileKind kind, String name, ByteString data, boolean template) {
        return new CreateFile(id, CreateFileRequest.newBuilder().setKind(kind).setName(name).setData(data)
                .setTemplateDriver(template ? TaskTemplate.DRIVER : "").build());
    }

    public static Decision<?> update(String id, FileKind kind, String name, ByteString data) {
        return new UpdateFile(id,
                UpdateFileRequest.newBuilder().setKind(kind).setFile(name).setData(data).build());
    }

    public static Decision<?> remove(FileKind kind, String name) {
        return new RemoveFile(RemoveFileRequest.newBuilder().setKind(kind).setFile(name).build());
    }

    /** Returns the task spec with its secret and config references pinned to specific versions. */
    public static TaskSpec pin(ClusterState state, TaskSpec task) throws RejectedException {
        return PinnedFiles.pin(state, ServiceSpec.newBuilder().setTask(task).build()).getTask();
    }
}
