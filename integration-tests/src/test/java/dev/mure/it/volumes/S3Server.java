package dev.mure.it.volumes;

import dev.mure.it.cluster.CommandWaits;
import dev.mure.lab.FreePorts;
import dev.mure.lab.MureCli;
import dev.mure.testing.ThirdPartyTools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** rclone as an S3 server with one bucket, whose objects are the files of a directory. */
final class S3Server implements AutoCloseable {

    static final String ACCESS_KEY = "test-access-key";
    static final String SECRET_KEY = "test-secret-key";
    static final String PASSWORD = "test-repository-password";

    private final String address = "127.0.0.1:" + FreePorts.next();
    private final Path directory;
    private Process process;

    S3Server(Path directory) throws IOException {
        this.directory = directory;
        Files.createDirectories(objects());
        process = launch();
    }

    Path objects() {
        return directory.resolve("s3/backups");
    }

    String bucket() {
        return "http://" + address + "/backups";
    }

    /** Returns the value of {@code --backup-to}, which needs {@link #createSecrets}. */
    String destination() {
        return "s3=" + bucket() + ",credentials=s3-key,password=s3-password";
    }

    static void createSecrets(MureCli cli) {
        cli.withInput("AWS_ACCESS_KEY_ID=" + ACCESS_KEY + "\nAWS_SECRET_ACCESS_KEY=" + SECRET_KEY + "\n")
                .run("secret", "create", "s3-key", "-").succeeded();
        cli.withInput(PASSWORD + "\n").run("secret", "create", "s3-password", "-").succeeded();
    }

    private Process launch() throws IOException {
        Path log = directory.resolve("rclone.log");
        // Tests change the objects behind the server's back.
        Process started = new ProcessBuilder(ThirdPartyTools.program("rclone").toString(), "serve", "s3", "--addr",
                address, "--auth-key", ACCESS_KEY + "," + SECRET_KEY, "--config", "", "--dir-cache-time", "100ms",
                directory.resolve("s3").toString()).redirectErrorStream(true).redirectOutput(log.toFile()).start();
        CommandWaits.awaiting("rclone listens").until(() -> Files.readString(log).contains(address));
        return started;
    }

    void stop() {
        var _ = process.destroyForcibly().onExit().join();
    }

    void start() throws IOException {
        process = launch();
    }

    @Override
    public void close() {
        stop();
    }
}
