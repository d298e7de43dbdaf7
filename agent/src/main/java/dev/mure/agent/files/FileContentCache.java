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

/** What managers sent of secrets and configs, as long as tasks need it. One thread takes it, any may ask. */
public final class FileContentCache {

    private static final String SECRETS = "/run/secrets";

    private final String nodeId;
    private final ConcurrentHashMap<String, ByteString> byId = new ConcurrentHashMap<>();
    /** Those of this session, while the list with which it begins goes on. */
    private Set<String> listed = new HashSet<>();
    private boolean listing;

    public FileContentCache(String nodeId) {
        this.nodeId = nodeId;
    }

    /** A session begins with all that is needed: what an earlier one sent and this one does not is forgotten. */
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
     * The files of a task, with templates filled in.
     *
     * @param taskName in full, as its container is called
     * @throws UnusableFileException if one can't be had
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
