package dev.mure.agent.files;

import com.google.protobuf.ByteString;
import dev.mure.v1.FileTarget;
import java.util.Optional;

/** Factory for sample secrets and configs. */
public final class SampleFiles {

    private SampleFiles() {}

    public static TaskFile secret(String name, String target, String uid, int mode, String content) {
        return new TaskFile("secret " + name, Optional.of(target(target, uid, mode)), "/run/secrets", "",
                ByteString.copyFromUtf8(content));
    }

    public static TaskFile config(String name, String target, String content) {
        return new TaskFile("config " + name, Optional.of(target(target, "0", 0444)), "", "",
                ByteString.copyFromUtf8(content));
    }

    public static TaskFile envSecret(String name, String env, String content) {
        return new TaskFile("secret " + name, Optional.empty(), "/run/secrets", env, ByteString.copyFromUtf8(content));
    }

    private static FileTarget target(String name, String uid, int mode) {
        return FileTarget.newBuilder().setName(name).setUid(uid).setGid(uid).setMode(mode).build();
    }
}
