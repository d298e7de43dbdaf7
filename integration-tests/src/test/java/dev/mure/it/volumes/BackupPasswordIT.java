package dev.mure.it.volumes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.SharedCluster;
import dev.mure.it.docker.HostImages;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Changes the password of a volume's backups in S3. */
@DisabledIfSystemProperty(named = "mure.docker", matches = "host", disabledReason = "needs its own engine")
@Tag("long")
@Tag("volumes")
class BackupPasswordIT {

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofEngines(ClusterShape.of(1, 1));

    private final MureCli mure = SHARED.get().cli();

    @BeforeAll
    static void createImageAndSecrets() {
        HostImages.createBusybox(SHARED.engine("a1").api());
        S3Server.createSecrets(SHARED.get().cli());
    }

    @Test
    void aPasswordIsRefusedUntilTheRepositoryHasIt(@TempDir Path directory) throws IOException {
        Path password = Files.writeString(directory.resolve("password"), "another-password\n");
        String update = "mure secret update s3-password " + password;
        try (S3Server s3 = new S3Server(directory)) {
            mure.type("mure service create --name db --no-resolve-image --update-monitor 1s --mount"
                    + " source=data,target=/data bb:1 && mure volume update --backup-to " + s3.destination()
                    + " data && mure volume backup data").succeeded();

            CliResult refused = mure.type(update);
            assertThat(refused.exitCode()).isOne();
            assertThat(refused.err()).contains("volume data", s3.bucket(), "restic key add");

            mure.with("AWS_ACCESS_KEY_ID", S3Server.ACCESS_KEY).with("AWS_SECRET_ACCESS_KEY", S3Server.SECRET_KEY)
                    .with("RESTIC_PASSWORD", S3Server.PASSWORD)
                    .type("restic --no-cache -r s3:" + s3.bucket() + "/data key add --new-password-file " + password)
                    .succeeded();
            CliResult accepted = mure.type(update);
            assertThat(accepted.exitCode()).as("%s", accepted).isZero();
            assertThat(accepted.err()).doesNotContain("already has this content");
            mure.run("volume", "backup", "data").succeeded();
        }

        CliResult unchecked = mure.withInput("a-third-password").run("secret", "update", "s3-password", "-");
        assertThat(unchecked.exitCode()).as("%s", unchecked).isZero();
        assertThat(unchecked.err()).contains("could not be tried");
    }

    @Test
    void aDeploymentCannotReplaceThePasswordEither(@TempDir Path directory) throws IOException {
        Path password = Files.writeString(directory.resolve("password"), "the-first-password");
        try (S3Server s3 = new S3Server(directory)) {
            Path file = Files.writeString(directory.resolve("compose.yml"), """
                    services:
                      db: {image: "bb:1", volumes: ["data:/data"], deploy: {update_config: {monitor: 1s}}}
                    volumes:
                      data: {x-mure: {backup-to: "%s"}}
                    secrets:
                      password: {file: password}
                    """.formatted(s3.destination().replace("password=s3-password", "password=password")));
            String deploy = "mure stack deploy --resolve-image never -c " + file + " shop";
            mure.type(deploy + " && mure volume backup shop_data").succeeded();

            Files.writeString(password, "another-password");
            CliResult refused = mure.type(deploy);
            assertThat(refused.exitCode()).as("%s", refused).isOne();
            assertThat(refused.err()).contains("secret shop_password", "restic key add");
            mure.run("volume", "backup", "shop_data").succeeded();
        }
    }
}
