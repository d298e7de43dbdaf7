package dev.mure.cli.command.swarm;

import com.google.protobuf.ByteString;
import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.context.Pem;
import dev.mure.cli.context.PrivateFile;
import dev.mure.cli.context.PrivateKeys;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.ExitCode;
import dev.mure.docker.DockerText;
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
        return FlagSpecs.command("[OPTIONS]", "Print the root certificate of the cluster, or replace it.", "",
                "With --rotate all nodes get certificates of a new root, then the old one is trusted no more. Join tokens and"
                        + " client certificates are worth nothing after that: hand out new ones.")
                .flag("--rotate", "Replace the root certificate.")
                .value("--ca-cert", "FILE", "A root certificate of your own (PEM) to go on with.")
                .value("--ca-key", "FILE", "Its private key (PEM).")
                .value("--cert-expiry", "DURATION",
                        "How long the next certificates of nodes are good, 1h to 2160h (default 2160h).")
                .value("--wait-for-down", "DURATION",
                        "How long nodes that are down are waited for (default 1h). They need a join token after that.")
                .flag("-d", "--detach", "Don't wait until the old root is gone.")
                .flag("-q", "--quiet", "Wait without showing how it goes.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        flags.requireNoArguments();
        if (!flags.isSet("--rotate")) {
            for (String flag : ROTATION_FLAGS) {
                if (flags.has(flag)) {
                    throw new CliUsageException(flag + " is for --rotate only");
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
                    .append("mure: the old root is gone, and the client certificate of this command with it: have"
                            + " another one made with 'mure swarm client-certificate' on a manager\n");
        }
        return ExitCode.OK;
    }

    private static RotateRootRequest rotationRequest(Invocation invocation) {
        Flags flags = invocation.flags();
        RotateRootRequest.Builder request = RotateRootRequest.newBuilder().setRequest(invocation.newRequestId(0));
        if (flags.has("--wait-for-down")) {
            request.setAbsentGrace(DockerText.of(flags.duration("--wait-for-down")));
        }
        if (flags.has("--ca-cert") != flags.has("--ca-key")) {
            throw new CliUsageException("--ca-cert and --ca-key belong together");
        }
        if (flags.has("--ca-cert")) {
            request.setRootCertificate(
                    readSingleBlock("CERTIFICATE", "--ca-cert", flags, text -> Pem.blocks(Pem.CERTIFICATE, text)))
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
        invocation.out().append(Pem.block(Pem.CERTIFICATE, root.getCertificate().toByteArray()));
        if (root.getReplacing()) {
            invocation.err().append("mure: ").append(RootRotationText.summary(root)).append('\n');
        }
    }
}
