package dev.mure.manager.api.docker;

import com.google.protobuf.ByteString;
import dev.mure.docker.FileDocument;
import dev.mure.docker.InvalidFieldException;
import dev.mure.docker.JsonObjectReader;
import dev.mure.node.template.TemplateObject;
import dev.mure.spec.SpecLimits;
import dev.mure.v1.Consistency;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.CreateFileRequest;
import dev.mure.v1.FileKind;
import dev.mure.v1.FileView;
import dev.mure.v1.ListFilesRequest;
import dev.mure.v1.RemoveFileRequest;
import dev.mure.v1.UpdateFileRequest;
import java.util.Base64;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** The endpoints for {@code docker secret} or {@code docker config}. */
final class FileEndpoints {

    private final FileKind kind;
    private final String path;
    private final RequestIdFactory requestIds;

    /**
     * @param path the resource path: {@code secrets} or {@code configs}
     */
    FileEndpoints(FileKind kind, String path, RequestIdFactory requestIds) {
        this.kind = kind;
        this.path = path;
        this.requestIds = requestIds;
    }

    void addTo(DockerRouter router) {
        router.add("GET", path, this::list)
                .add("POST", path + "/create", this::create)
                .add("GET", path + "/*", this::inspect)
                .add("POST", path + "/*/update", this::update)
                .add("DELETE", path + "/*", this::remove);
    }

    private DockerResponse list(DockerRequest request) throws DockerApiException {
        ListFilters filters = request.filters("id", "name", "names", "label");
        // With a filter, only the data of the matches is read.
        boolean withData = filters.values().isEmpty() || kind == FileKind.FILE_KIND_SECRET;
        return request.list(ControlGrpc.getListFilesMethod(),
                ListFilesRequest.newBuilder().setKind(kind).setWithData(withData).build()).render((page, documents) -> {
                    List<FileView> matches = page.getFilesList().stream().filter(file -> matchesIdOrName(file, filters)
                            && filters.matchesLabels("label", file.getLabelsList())).toList();
                    Consumer<FileView> add = file -> documents.add(FileDocument.of(file, kind));
                    if (withData) {
                        matches.forEach(add);
                    } else {
                        readAgainWithData(request, matches.stream().map(FileView::getId).toList(), add);
                    }
                });
    }

    /**
     * Reads files in as few calls as their sizes allow. Skips those that have been removed since they were listed.
     *
     * @param ids in the order of the list, so that each response holds the first ones of its request
     */
    private void readAgainWithData(DockerRequest request, List<String> ids, Consumer<FileView> files)
            throws DockerApiException {
        int batchSize = SpecLimits.ELEMENTS;
        int next = 0;
        while (next < ids.size()) {
            List<String> batch = ids.subList(next, Math.min(next + batchSize, ids.size()));
            try {
                // A stale read is enough: the local state is at least as new as the list.
                List<FileView> page = request.call(ControlGrpc.getListFilesMethod(), ListFilesRequest.newBuilder()
                        .setKind(kind).addAllFiles(batch).setWithData(true).setPageSize(batch.size())
                        .setConsistency(Consistency.CONSISTENCY_STALE).build()).getFilesList();
                page.forEach(files);
                next += page.size();
            } catch (DockerApiException e) {
                if (e.status() != 404) {
                    throw e;
                }
                // One removed file fails a whole batch, so read the others one by one.
                next += batch.size() == 1 ? 1 : 0;
                batchSize = 1;
            }
        }
    }

    /**
     * Unlike in other lists, Swarm returns the objects that match any of these keys, and compares names
     * case-insensitively.
     */
    private static boolean matchesIdOrName(FileView file, ListFilters filters) {
        String name = file.getName();
        return Stream.of("id", "name", "names").allMatch(key -> filters.of(key).isEmpty())
                || filters.of("id").stream().anyMatch(file.getId()::startsWith)
                || filters.of("name").stream()
                        .anyMatch(prefix -> name.regionMatches(true, 0, prefix, 0, prefix.length()))
                || filters.of("names").stream().anyMatch(name::equalsIgnoreCase);
    }

    private DockerResponse inspect(DockerRequest request) throws DockerApiException {
        return DockerResponse.json(FileDocument.of(find(request, true), kind));
    }

    private FileView find(DockerRequest request, boolean withData) throws DockerApiException {
        return request.call(ControlGrpc.getListFilesMethod(),
                ListFilesRequest.newBuilder().setKind(kind).addFiles(request.id()).setWithData(withData).build())
                .getFiles(0);
    }

    private DockerResponse create(DockerRequest request) throws DockerApiException, InvalidFieldException {
        JsonObjectReader fields = request.fields();
        return DockerResponse.json(201, new TemplateObject().put("ID", request.call(ControlGrpc.getCreateFileMethod(),
                CreateFileRequest.newBuilder()
                        .setRequest(requestIds.next())
                        .setKind(kind)
                        .setName(fields.string("Name"))
                        .addAllLabels(fields.labels("Labels"))
                        .setData(data(fields))
                        .setTemplateDriver(fields.object("Templating").string("Name"))
                        .build())
                .getId()));
    }

    /**
     * Docker rejects a change of content, so users number their names instead. Here new content creates a new version,
     * which is rolled out to the services.
     */
    private DockerResponse update(DockerRequest request) throws DockerApiException, InvalidFieldException {
        JsonObjectReader fields = request.fields();
        FileView current = find(request, false);
        if (fields.has("Name") && !fields.string("Name").equals(current.getName())) {
            throw new DockerApiException(400,
                    "rpc error: code = InvalidArgument desc = only updates to Labels are allowed");
        }
        UpdateFileRequest.Builder update = UpdateFileRequest.newBuilder()
                .setRequest(requestIds.next())
                .setKind(kind)
                .setFile(current.getId());
        if (request.query().containsKey("version")) {
            update.setVersion(request.version(kind == FileKind.FILE_KIND_SECRET ? "secret" : "config"));
        }
        if (fields.has("Data")) {
            update.setData(data(fields));
        }
        if (fields.has("Labels")) {
            DesiredLabels labels = new DesiredLabels(fields.labels("Labels"));
            update.addAllAddLabels(labels.added(current.getLabelsList()))
                    .addAllRemoveLabels(labels.removed(current.getLabelsList()));
        }
        if (fields.has("Data") || update.getAddLabelsCount() + update.getRemoveLabelsCount() > 0) {
            request.call(ControlGrpc.getUpdateFileMethod(), update.build());
        }
        return DockerResponse.empty(200);
    }

    private static ByteString data(JsonObjectReader fields) throws DockerApiException, InvalidFieldException {
        try {
            return ByteString.copyFrom(Base64.getDecoder().decode(fields.string("Data")));
        } catch (IllegalArgumentException e) {
            throw new DockerApiException(400, "invalid JSON: Data: expected base64");
        }
    }

    private DockerResponse remove(DockerRequest request) throws DockerApiException {
        request.call(ControlGrpc.getRemoveFileMethod(),
                RemoveFileRequest.newBuilder().setRequest(requestIds.next()).setKind(kind).setFile(request.id())
                        .build());
        return DockerResponse.empty(204);
    }
}
