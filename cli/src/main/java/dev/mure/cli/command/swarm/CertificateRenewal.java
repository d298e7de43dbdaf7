package dev.mure.cli.command.swarm;

import com.google.protobuf.ByteString;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.context.ClientCredentials;
import dev.mure.cli.context.PrivateFile;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.node.DurableFiles;
import dev.mure.node.Pem;
import dev.mure.v1.RenewClientCertificateRequest;
import dev.mure.v1.RenewClientCertificateResponse;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * {@code mure swarm client-certificate --renew}. Calls the managers on every run, even if renewal is not due, so that a
 * misconfigured timer fails on its first day.
 */
final class CertificateRenewal {

    /** Tolerance for comparing expiry times, which may be rounded differently in two copies of one certificate. */
    private static final Duration EXPIRY_TOLERANCE = Duration.ofSeconds(1);

    private CertificateRenewal() {}

    /**
     * Renews the certificate.
     *
     * @param path the file or directory that {@code --output} or {@code --docker} wrote
     */
    static ExitCode run(Invocation invocation, Path path) {
        Optional<DockerCertDirectory> docker =
                Optional.of(path).filter(Files::isDirectory).map(DockerCertDirectory::new);
        try {
            ClientCredentials credentials = docker.isPresent() ? docker.get().read() : ClientCredentials.read(path);
            X509Certificate old = parse(Pem.decodeAll(Pem.CERTIFICATE, credentials.certificate()).getFirst());
            Path file = docker.map(DockerCertDirectory::certificate).orElse(path).toRealPath();
            if (!Files.isWritable(DurableFiles.directoryOf(file))) {
                throw new IOException("this user has no permission to write to " + DurableFiles.directoryOf(file));
            }
            byte[] renewed = invocation.clientWithCredentials(credentials, path.toString())
                    .call(RenewClientCertificateRequest.newBuilder()
                            .setPublicKey(ByteString.copyFrom(old.getPublicKey().getEncoded()))
                            .build(), RenewClientCertificateResponse.getDefaultInstance())
                    .getCertificate().toByteArray();
            Instant expiry = parse(renewed).getNotAfter().toInstant();
            boolean extended = expiry.isAfter(old.getNotAfter().toInstant().plus(EXPIRY_TOLERANCE));
            if (extended) {
                DurableFiles.replaceContent(file,
                        Pem.encode(Pem.CERTIFICATE, renewed)
                                + (docker.isPresent() ? "" : credentials.ca() + credentials.key()));
            }
            if (!invocation.flags().isSet("--quiet")) {
                invocation.out().append(path + (extended ? " was renewed" : " needs no renewal yet")
                        + ": it is valid until " + expiry + '\n');
            }
            return ExitCode.OK;
        } catch (IOException e) {
            throw new CommandException(ExitCode.FAILURE, "can't renew " + path + ": " + PrivateFile.reason(e));
        } catch (CertificateException | IllegalArgumentException e) {
            throw new CommandException(ExitCode.FAILURE,
                    "can't renew " + path + ": " + e.getMessage() + "; specify a path written by --output or --docker");
        }
    }

    private static X509Certificate parse(byte[] der) throws CertificateException {
        return (X509Certificate) CertificateFactory.getInstance("X.509")
                .generateCertificate(new ByteArrayInputStream(der));
    }
}
