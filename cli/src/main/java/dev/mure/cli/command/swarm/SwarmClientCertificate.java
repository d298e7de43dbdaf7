package dev.mure.cli.command.swarm;

import com.google.protobuf.ByteString;
import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.FormatFlags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.context.PrivateFile;
import dev.mure.cli.format.Listing;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.docker.DockerText;
import dev.mure.features.ProtoTime;
import dev.mure.node.Pem;
import dev.mure.v1.ClientCertificate;
import dev.mure.v1.DeployScope;
import dev.mure.v1.GetClusterRequest;
import dev.mure.v1.GetClusterResponse;
import dev.mure.v1.GetSwarmStatusRequest;
import dev.mure.v1.GetSwarmStatusResponse;
import dev.mure.v1.IssueClientCertificateRequest;
import dev.mure.v1.IssueClientCertificateResponse;
import dev.mure.v1.OperatorRole;
import dev.mure.v1.RevokeClientCertificateRequest;
import dev.mure.v1.RevokeClientCertificateResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.spec.ECGenParameterSpec;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;

/**
 * {@code mure swarm client-certificate}: grants a user access from another host. The key is generated locally, so
 * managers never see it.
 */
final class SwarmClientCertificate implements Command {
    /** Length of the prefix of the key's digest that serves as the id. */
    private static final int ID_BYTES = 6;

    @Override
    public CommandSpec spec() {
        return FormatFlags.declareForTables(FlagSpecs
                .command("[OPTIONS] NAME", "Issue a client certificate for remote access.", "",
                        "Prints key, certificate and the cluster's CA as one file, for 'mure context create"
                                + " --cert'. Anyone who has it gets the permissions of its role until it expires or is"
                                + " revoked: protect it like a password."),
                "With --list print only IDs, with --renew only errors.")
                .value("--role", "ROLE",
                        "admin (full access), read-only (view everything except secrets) or deploy (roll out new"
                                + " releases of one stack, for CI). Default: read-only.")
                .value("--stack", "STACK", "With --role deploy: the stack that the holder may deploy.")
                .value("--max-replicas", "NUMBER",
                        "With --role deploy: the most tasks per service that the holder may ask for, including the"
                                + " extra ones of an update (default 10).")
                .value("--valid", "DURATION", "Validity period, 1h to 9600h (default 720h).")
                .flag("--renewable", "For automation: the holder may renew the certificate until it is revoked.")
                .value("-o", "--output", "FILE",
                        "Write to a new file that only you can read, instead of standard output.")
                .value("--docker", "DIR",
                        "Write ca.pem, cert.pem and key.pem for Docker's client to a new directory, and print the"
                                + " commands to use them.")
                .flag("--list", "List the certificates that may still be valid.")
                .value("--renew", "FILE|DIR",
                        "Renew a certificate written by --output or --docker, once a third of its lifetime has"
                                + " passed. Suitable for a timer.")
                .value("--revoke", "ID", "Revoke a certificate.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        String renewPath = flags.value("--renew");
        if (renewPath != null) {
            flags.requireNoArguments();
            for (String other : List.of("--role", "--stack", "--max-replicas", "--valid", "--output", "--docker",
                    "--list", "--revoke")) {
                if (flags.has(other)) {
                    throw new CliUsageException("--renew keeps a certificate's settings and location: omit " + other);
                }
            }
            return CertificateRenewal.run(invocation, Path.of(renewPath));
        }
        if (flags.isSet("--list")) {
            flags.requireNoArguments();
            return list(invocation);
        }
        String revokeId = flags.value("--revoke");
        if (revokeId != null) {
            flags.requireNoArguments();
            invocation.out().append(invocation.client()
                    .call(RevokeClientCertificateRequest.newBuilder()
                            .setRequest(invocation.newRequestId(0))
                            .setId(revokeId)
                            .build(), RevokeClientCertificateResponse.getDefaultInstance())
                    .getName()).append('\n');
            return ExitCode.OK;
        }
        return issue(invocation, flags.onlyArgument("NAME"));
    }

    private static ExitCode issue(Invocation invocation, String name) {
        Flags flags = invocation.flags();
        Optional<DeployScope> scope = deployScope(flags);
        Optional<DockerCertDirectory> docker =
                Optional.ofNullable(flags.value("--docker")).map(DockerCertDirectory::of);
        String manager = docker.isPresent() ? dockerApiAddress(invocation) : "";
        docker.ifPresent(DockerCertDirectory::prepare);
        KeyPair keyPair = generateKeyPair();
        IssueClientCertificateRequest.Builder request = IssueClientCertificateRequest.newBuilder()
                .setName(name)
                .setRole(parseRole(flags))
                .setRenewable(flags.isSet("--renewable"))
                .setPublicKey(ByteString.copyFrom(keyPair.getPublic().getEncoded()));
        scope.ifPresent(request::setDeployScope);
        if (flags.has("--valid")) {
            request.setValid(ProtoTime.toProto(flags.duration("--valid")));
        }
        IssueClientCertificateResponse response =
                invocation.client().call(request.build(), IssueClientCertificateResponse.getDefaultInstance());
        invocation.warn(response.getWarningsList());
        String key = Pem.encode(Pem.PRIVATE_KEY, keyPair.getPrivate().getEncoded());
        if (docker.isPresent()) {
            write(docker.get().path().toString(), () -> docker.get().write(response, key));
            invocation.out().append(docker.get().nextSteps(manager));
            return ExitCode.OK;
        }
        // The key goes last, because Java's CertificateFactory treats the first block as a certificate, whatever its
        // type.
        String text = Pem.encode(Pem.CERTIFICATE, response.getCertificate().toByteArray())
                + Pem.encode(Pem.CERTIFICATE, response.getRootCertificate().toByteArray())
                + key;
        String file = flags.value("--output");
        if (file == null) {
            invocation.out().append(text);
            return ExitCode.OK;
        }
        write(file, () -> PrivateFile.create(Path.of(file), text));
        return ExitCode.OK;
    }

    private interface WriteAction {
        void run() throws IOException;
    }

    private static void write(String destination, WriteAction action) {
        try {
            action.run();
        } catch (IOException e) {
            throw new CommandException(ExitCode.FAILURE, "can't write " + destination + ": " + PrivateFile.reason(e)
                    + "; the certificate was issued anyway, see 'mure swarm client-certificate --list'");
        }
    }

    /** Returns the HOST:PORT at which the Docker CLI reaches the manager that this command is connected to. */
    private static String dockerApiAddress(Invocation invocation) {
        if (invocation.flags().has("--output")) {
            throw new CliUsageException("--docker and --output can't be used together");
        }
        String address = invocation.client()
                .call(GetSwarmStatusRequest.newBuilder().setOwnView(true).build(),
                        GetSwarmStatusResponse.getDefaultInstance())
                .getHttpAddress();
        if (address.isEmpty()) {
            throw new CommandException(ExitCode.FAILURE,
                    "this manager does not accept remote clients: start it with --http-port 7372, or"
                            + " specify one that does with --host");
        }
        return address;
    }

    private static OperatorRole parseRole(Flags flags) {
        String role = flags.value("--role");
        return switch (role == null ? "read-only" : role) {
            case "admin" -> OperatorRole.OPERATOR_ROLE_ADMIN;
            case "read-only" -> OperatorRole.OPERATOR_ROLE_READ_ONLY;
            case "deploy" -> OperatorRole.OPERATOR_ROLE_DEPLOY;
            default -> throw new CliUsageException("unknown role " + role + ": expected admin, read-only or deploy");
        };
    }

    private static String roleName(OperatorRole role) {
        return switch (role) {
            case OPERATOR_ROLE_ADMIN -> "admin";
            case OPERATOR_ROLE_READ_ONLY -> "read-only";
            case OPERATOR_ROLE_DEPLOY -> "deploy";
            case OPERATOR_ROLE_UNSPECIFIED, UNRECOGNIZED -> "unknown";
        };
    }

    private static Optional<DeployScope> deployScope(Flags flags) {
        String stack = flags.value("--stack");
        if (parseRole(flags) != OperatorRole.OPERATOR_ROLE_DEPLOY) {
            if (stack != null || flags.has("--max-replicas")) {
                throw new CliUsageException("--stack and --max-replicas need --role deploy");
            }
            return Optional.empty();
        }
        if (stack == null) {
            throw new CliUsageException("--role deploy needs --stack STACK");
        }
        if (flags.has("--docker")) {
            throw new CliUsageException("a deploy certificate does not work with Docker's client: omit --docker");
        }
        DeployScope.Builder scope = DeployScope.newBuilder().setStack(stack);
        if (flags.has("--max-replicas")) {
            scope.setMaxReplicas(flags.count("--max-replicas", Integer.MAX_VALUE));
            if (scope.getMaxReplicas() == 0) {
                throw new CliUsageException("--max-replicas must be at least 1");
            }
        }
        return Optional.of(scope.build());
    }

    private static KeyPair generateKeyPair() {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(new ECGenParameterSpec("secp256r1"));
            return generator.generateKeyPair();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every JDK has P-256", e);
        }
    }

    private static ExitCode list(Invocation invocation) {
        List<ClientCertificate> certificates = invocation.client()
                .call(GetClusterRequest.getDefaultInstance(), GetClusterResponse.getDefaultInstance())
                .getCluster()
                .getClientCertificatesList();
        Flags flags = invocation.flags();
        if (flags.isSet("--quiet") && flags.value("--format") == null) {
            for (ClientCertificate certificate : certificates) {
                invocation.out().append(id(certificate)).append('\n');
            }
            return ExitCode.OK;
        }
        boolean hasDeployers = certificates.stream().anyMatch(ClientCertificate::hasDeployScope);
        Listing listing = new Listing(List.of(new Listing.Column("ID", "ID"), new Listing.Column("Name", "NAME"),
                new Listing.Column("Role", "ROLE"), new Listing.Column("Expires", "EXPIRES"),
                new Listing.Column("Status", "STATUS"), new Listing.Column("GivenBy", "GIVEN BY"),
                new Listing.Column("Stack", "STACK", hasDeployers),
                new Listing.Column("MaxReplicas", "MAX REPLICAS", hasDeployers)));
        long now = invocation.environment().time().now().getEpochSecond();
        for (ClientCertificate certificate : certificates) {
            listing.add(id(certificate), certificate.getName(),
                    roleName(certificate.getRole()),
                    DockerText.of(certificate.getNotAfter()), status(certificate, now), certificate.getGivenBy(),
                    certificate.getDeployScope().getStack(),
                    certificate.hasDeployScope()
                            ? Integer.toString(certificate.getDeployScope().getMaxReplicas())
                            : "");
        }
        return FormatFlags.print(listing, invocation);
    }

    private static String status(ClientCertificate certificate, long nowSeconds) {
        if (certificate.getRevoked()) {
            return "Revoked";
        }
        if (certificate.getNotAfter().getSeconds() < nowSeconds) {
            return "Expired";
        }
        return certificate.hasRenewableFor() ? "Good (renewable)" : "Good";
    }

    private static String id(ClientCertificate certificate) {
        byte[] digest = certificate.getKeyDigest().toByteArray();
        return HexFormat.of().formatHex(digest, 0, Math.min(ID_BYTES, digest.length));
    }
}
