package dev.mure.cli.command.swarm;

import com.google.protobuf.ByteString;
import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.context.PrivateFile;
import dev.mure.cli.context.PrivateKeys;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.ExitCode;
import dev.mure.features.ProtoTime;
import dev.mure.node.Pem;
import dev.mure.node.TextFile;
import dev.mure.v1.GetRootRequest;
import dev.mure.v1.GetRootResponse;
import dev.mure.v1.RootView;
import dev.mure.v1.RotateRootRequest;
import dev.mure.v1.RotateRootResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure swarm ca}, with Docker's output. */
final class SwarmCa implements Command {
    private static final List<String> ROTATION_FLAGS =
            List.of("--ca-cert", "--ca-key", "--cert-expiry", "--detach", "--quiet", "--wait-for-down");

    @Override
    public CommandSpec spec() {
        return FlagSpecs.command("[OPTIONS]", "Print or rotate the cluster's root certificate.", "",
                "With --rotate, all nodes get certificates from a new root, and the old root is then no longer"
                        + " trusted. Existing join tokens and client certificates become invalid: distribute new"
                        + " ones.")
                .flag("--rotate", "Rotate the root certificate.")
                .value("--ca-cert", "FILE", "Your own root certificate (PEM) to rotate to.")
                .value("--ca-key", "FILE", "Its private key (PEM).")
                .value("--cert-expiry", "DURATION",
                        "Validity period of new node certificates, 1h to 2160h (default 2160h).")
                .value("--wait-for-down", "DURATION",
                        "How long to wait for nodes that are down (default 1h). They need a join token after that.")
                .flag("-d", "--detach", "Do not wait for the rotation to complete.")
                .flag("-q", "--quiet", "Print no progress.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        flags.requireNoArguments();
        if (!flags.isSet("--rotate")) {
            for (String flag : ROTATION_FLAGS) {
                if (flags.has(flag)) {
                    throw new CliUsageException(flag + " requires --rotate");
                }
            }
            print(invocation, invocation.client()
                    .call(GetRootRequest.getDefaultInstance(), GetRootResponse.getDefaultInstance()).getRoot());
            return ExitCode.OK;
        }
        RotateRootRequest request = rotationRequest(invocation);
        if (flags.has("--cert-expiry")) {
            CertificateLifetime.set(invocation);
        }
        invocation.client().call(request, RotateRootResponse.getDefaultInstance());
        if (flags.isSet("--detach")) {
            return ExitCode.OK;
        }
        Optional<RootView> root = new RootRotationFollower(invocation).follow();
        if (!flags.isSet("--quiet")) {
            root.ifPresent(view -> print(invocation, view));
        }
        if (root.isEmpty() || invocation.usesClientCertificate()) {
            invocation.err()
                    .append("mure: the root was rotated, so this command's client certificate is no longer valid:"
                            + " create a new one with 'mure swarm client-certificate' on a manager\n");
        }
        return ExitCode.OK;
    }

    private static RotateRootRequest rotationRequest(Invocation invocation) {
        Flags flags = invocation.flags();
        RotateRootRequest.Builder request = RotateRootRequest.newBuilder().setRequest(invocation.newRequestId(0));
        if (flags.has("--wait-for-down")) {
            request.setAbsentGrace(ProtoTime.toProto(flags.duration("--wait-for-down")));
        }
        if (flags.has("--ca-cert") != flags.has("--ca-key")) {
            throw new CliUsageException("--ca-cert and --ca-key must be used together");
        }
        if (flags.has("--ca-cert")) {
            request.setRootCertificate(
                    readSingleBlock("CERTIFICATE", "--ca-cert", flags, text -> Pem.decodeAll(Pem.CERTIFICATE, text)))
                    .setRootKey(readSingleBlock("PRIVATE KEY", "--ca-key", flags, PrivateKeys::parse));
        }
        return request.build();
    }

    private static ByteString readSingleBlock(String label, String flag, Flags flags,
            Function<String, List<byte[]>> parser) {
        String file = Objects.requireNonNullElse(flags.value(flag), "");
        try {
            List<byte[]> blocks = parser.apply(TextFile.read(Path.of(file)));
            if (blocks.size() == 1) {
                return ByteString.copyFrom(blocks.getFirst());
            }
            throw new CliUsageException(
                    flag + " " + file + ": expected one " + label + " in PEM, found " + blocks.size());
        } catch (IOException e) {
            throw new CliUsageException(flag + " " + file + " can't be read: " + PrivateFile.reason(e));
        } catch (IllegalArgumentException e) {
            throw new CliUsageException(flag + " " + file + ": " + e.getMessage());
        }
    }

    private static void print(Invocation invocation, RootView root) {
        invocation.out().append(Pem.encode(Pem.CERTIFICATE, root.getCertificate().toByteArray()));
        if (root.getReplacing()) {
            invocation.err().append("mure: ").append(RootRotationText.summary(root)).append('\n');
        }
    }
}
