package dev.mure.agent.files;

import com.google.protobuf.ByteString;
import dev.mure.v1.Assignment;
import dev.mure.v1.Assignments;
import dev.mure.v1.ConfigReference;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.FileContent;
import dev.mure.v1.SecretReference;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Caches the content of secrets and configs sent by the managers, for as long as tasks need it. One thread updates the
 * cache; any thread may read it.
 */
public final class FileContentCache {

    private static final String SECRETS = "/run/secrets";

    private final String nodeId;
    private final ConcurrentHashMap<String, ByteString> byId = new ConcurrentHashMap<>();
    /** Ids received in this session; used for eviction when the session's initial snapshot is complete. */
    private Set<String> listed = new HashSet<>();
    private boolean listing;

    public FileContentCache(String nodeId) {
        this.nodeId = nodeId;
    }

    /**
     * Applies an assignments message. A session starts with a complete snapshot, after which content that only an
     * earlier session sent is evicted.
     */
    public void take(Assignments news) {
        if (news.getComplete()) {
            listed = new HashSet<>();
            listing = true;
        }
        for (FileContent file : news.getFilesList()) {
            if (file.getData().isEmpty()) {
                byId.remove(file.getId());
            } else {
                byId.put(file.getId(), file.getData());
                listed.add(file.getId());
            }
        }
        if (listing && !news.getMore()) {
            byId.keySet().retainAll(listed);
            listing = false;
        }
    }

    /**
     * Returns the files of a task, with templates rendered.
     *
     * @param taskName the task's full name, which is also its container's name
     * @throws UnusableFileException if a file is missing or cannot be rendered
     */
    public List<TaskFile> of(Assignment order, String taskName) throws UnusableFileException {
        ContainerSpec container = order.getSpec().getContainer();
        List<TaskFile> files = new ArrayList<>();
        for (SecretReference secret : container.getSecretsList()) {
            String what = "secret " + secret.getSecretName();
            files.add(new TaskFile(what, secret.hasFile() ? Optional.of(secret.getFile()) : Optional.empty(), SECRETS,
                    secret.getEnv(), content(order, taskName, what, secret.getSecretId(), secret.getTemplateDriver())));
        }
        for (ConfigReference config : container.getConfigsList()) {
            String what = "config " + config.getConfigName();
            files.add(new TaskFile(what, Optional.of(config.getFile()), "", "",
                    content(order, taskName, what, config.getConfigId(), config.getTemplateDriver())));
        }
        return files;
    }

    private ByteString content(Assignment order, String taskName, String what, String id,
            String templateDriver) throws UnusableFileException {
        ByteString content = Optional.ofNullable(byId.get(id))
                .orElseThrow(() -> new UnusableFileException(what + " was removed"));
        return templateDriver.isEmpty()
                ? content
                : new FileTemplateRenderer(order, taskName, nodeId, other -> Optional.ofNullable(byId.get(other)))
                        .of(what, templateDriver, content);
    }
}
