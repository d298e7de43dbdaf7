package dev.mure.manager.api.control.object;

import dev.mure.manager.api.common.AgentQueries;
import dev.mure.manager.api.common.ClusterReads;
import dev.mure.manager.api.common.PageCursor;
import dev.mure.manager.api.common.ResultPage;
import dev.mure.manager.api.control.ControlMethods;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.operations.QuotaCheck;
import dev.mure.manager.operations.object.CreateFile;
import dev.mure.manager.operations.object.FileKinds;
import dev.mure.manager.operations.object.RemoveFile;
import dev.mure.manager.operations.object.UpdateFile;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.FileKind;
import dev.mure.v1.FileView;
import dev.mure.v1.ListFilesRequest;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.UpdateFileRequest;
import dev.mure.v1.UpdateFileResponse;
import java.util.ArrayList;
import java.util.List;

/** Handles the Control API calls for secrets and configs. */
public final class FileCalls implements ControlMethods.MethodGroup {

    private final ClusterReads reads;
    private final IdSource ids;
    private final AgentQueries agents;

    /**
     * Creates the handlers.
     *
     * @param ids generates the ids of new versions
     */
    public FileCalls(ClusterReads reads, IdSource ids, AgentQueries agents) {
        this.reads = reads;
        this.ids = ids;
        this.agents = agents;
    }

    @Override
    public void addTo(ControlMethods methods) {
        methods.write(ControlGrpc.getCreateFileMethod(), request -> QuotaCheck.of(
                FileReference.kindName(FileKinds.of(request.getKind())), request.getName(),
                new CreateFile(ids.next(), request)));
        methods.write(ControlGrpc.getUpdateFileMethod(), this::update);
        methods.write(ControlGrpc.getRemoveFileMethod(), RemoveFile::new);
        methods.list(ControlGrpc.getListFilesMethod(),
                (request, state) -> ResultPage.of(requestedFiles(state, request).stream(),
                        file -> PageCursor.of(file.getName(), file.getId()), file -> view(file, request.getWithData()),
                        new ResultPage.PageRequest(request.getPageSize(), request.getPageToken())));
    }

    private Decision<UpdateFileResponse> update(UpdateFileRequest request)
            throws RejectedException, InterruptedException {
        UpdateFile update = new UpdateFile(ids.next(), request);
        if (request.getKind() != FileKind.FILE_KIND_SECRET || request.getData().isEmpty()) {
            return update;
        }
        ClusterState state = reads.stale();
        NamedObject secret = ObjectLookup.newest(state, KindCase.SECRET, request.getFile());
        return BackupPasswordCheck.of(update, List.of(secret.getName()), state, reads, agents,
                (response, warnings) -> response.toBuilder().addAllWarnings(warnings).build());
    }

    private static List<NamedObject> requestedFiles(ClusterState state, ListFilesRequest request)
            throws RejectedException {
        KindCase kind = FileKinds.of(request.getKind());
        if (request.getFilesCount() == 0) {
            return state.objects(kind).stream().filter(file -> !file.getSuperseded()).toList();
        }
        List<NamedObject> found = new ArrayList<>();
        for (String file : request.getFilesList()) {
            found.add(ObjectLookup.object(state, kind, file));
        }
        return found.stream().distinct().toList();
    }

    /** Never includes a secret's content, which leaves the managers only for the nodes that run its tasks. */
    private static FileView view(NamedObject file, boolean withData) {
        FileView.Builder view = FileView.newBuilder()
                .setId(file.getId())
                .setName(file.getName())
                .addAllLabels(file.getLabelsList())
                .setCreatedAt(UpdateFile.firstCreatedAt(file))
                .setUpdatedAt(file.getMeta().getUpdatedAt())
                .setVersion(file.getMeta().getVersion())
                .setTemplateDriver(UpdateFile.version(file).getTemplateDriver());
        if (withData && file.hasConfig()) {
            view.setData(file.getConfig().getData());
        }
        return view.build();
    }
}
