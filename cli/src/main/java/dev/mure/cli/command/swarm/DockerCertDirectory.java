package dev.mure.cli.command.swarm;

import dev.mure.cli.context.ClientCredentials;
import dev.mure.cli.context.PrivateFile;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.node.Pem;
import dev.mure.node.ShellQuoting;
import dev.mure.node.TextFile;
import dev.mure.spec.CsvFields;
import dev.mure.v1.IssueClientCertificateResponse;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;

/** A directory that holds a client certificate as the three files that the Docker CLI expects. */
record DockerCertDirectory(Path path) {

    private static final String CA_FILE = "ca.pem";
    private static final String CERT_FILE = "cert.pem";
    private static final String KEY_FILE = "key.pem";

    static DockerCertDirectory of(String text) {
        return new DockerCertDirectory(Path.of(text).toAbsolutePath().normalize());
    }

    /**
     * Creates and checks the directory. Called before the certificate is requested, because it would be lost if it
     * could not be written.
     */
    void prepare() {
        try {
            if (!Files.isDirectory(path)) {
                Files.createDirectories(path,
                        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
            }
            for (String name : List.of(CA_FILE, CERT_FILE, KEY_FILE)) {
                if (Files.exists(path.resolve(name))) {
                    throw new FileAlreadyExistsException(name);
                }
            }
        } catch (FileAlreadyExistsException e) {
            throw new CommandException(ExitCode.FAILURE,
                    path + " contains another certificate's files or is not a directory: specify a new directory");
        } catch (IOException e) {
            throw new CommandException(ExitCode.FAILURE, "can't create " + path + ": " + PrivateFile.reason(e));
        }
    }

    void write(IssueClientCertificateResponse response, String privateKey) throws IOException {
        PrivateFile.create(path.resolve(CA_FILE),
                Pem.encode(Pem.CERTIFICATE, response.getRootCertificate().toByteArray()));
        PrivateFile.create(path.resolve(CERT_FILE),
                Pem.encode(Pem.CERTIFICATE, response.getCertificate().toByteArray()));
        PrivateFile.create(path.resolve(KEY_FILE), privateKey);
    }

    Path certificate() {
        return path.resolve(CERT_FILE);
    }

    ClientCredentials read() throws IOException {
        return ClientCredentials.of(TextFile.read(path.resolve(CA_FILE)), TextFile.read(certificate()),
                TextFile.read(path.resolve(KEY_FILE)));
    }

    /** Returns the commands for using the certificate, on this host or on one that the directory is copied to. */
    String nextSteps(String manager) {
        String endpoint = "host=tcp://" + manager + ',' + csvField("ca", CA_FILE) + ',' + csvField("cert", CERT_FILE)
                + ',' + csvField("key", KEY_FILE);
        return """
                The certificate is in %s. To use it in this shell:

                    export DOCKER_HOST=tcp://%s DOCKER_TLS_VERIFY=1 DOCKER_CERT_PATH=%s

                Or permanently:

                    docker context create mure --docker %s
                    docker context use mure
                """.formatted(path, manager, ShellQuoting.quote(path.toString()), ShellQuoting.quote(endpoint));
    }

    /** Formats one field of the endpoint, which Docker parses as a CSV line. */
    private String csvField(String key, String file) {
        return CsvFields.quote(key + '=' + path.resolve(file));
    }
}
