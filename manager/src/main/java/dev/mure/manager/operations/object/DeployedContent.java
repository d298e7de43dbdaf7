package dev.mure.manager.operations.object;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import dev.mure.docker.StackLabel;
import dev.mure.v1.FileVersion;
import dev.mure.v1.NamedObject;

/** Remembers the content that a deployment gave a config, while an update by hand replaces it. */
public final class DeployedContent {

    private DeployedContent() {}

    /** Returns the digest that an update of the secret or config has to keep; empty if there is none. */
    static ByteString digestToKeep(NamedObject file) {
        if (!file.hasConfig() || StackLabel.stackOf(file.getLabelsList()).isEmpty()) {
            return ByteString.EMPTY;
        }
        FileVersion config = file.getConfig();
        return config.getDeployedDigest().isEmpty() ? digest(config.getData()) : config.getDeployedDigest();
    }

    /** True if the content is the one that was last deployed, or the one that has replaced it since. */
    public static boolean matches(FileVersion config, ByteString content) {
        return config.getData().equals(content) || config.getDeployedDigest().equals(digest(content));
    }

    private static ByteString digest(ByteString content) {
        return ByteString.copyFrom(Hashing.sha256().hashBytes(content.asReadOnlyByteBuffer()).asBytes());
    }
}
