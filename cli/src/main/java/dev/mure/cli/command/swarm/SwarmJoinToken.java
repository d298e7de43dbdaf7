package dev.mure.cli.command.swarm;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.ExitCode;
import dev.mure.v1.CertificateRole;
import dev.mure.v1.GetJoinTokenRequest;
import dev.mure.v1.GetJoinTokenResponse;
import dev.mure.v1.RotateJoinTokenRequest;
import dev.mure.v1.RotateJoinTokenResponse;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure swarm join-token}, with Docker's output. */
final class SwarmJoinToken implements Command {

    private final NodeServices services;

    /**
     * Creates the command.
     *
     * @param services this host's services; if they are installed, other hosts are assumed to have them too
     */
    SwarmJoinToken(NodeServices services) {
        this.services = services;
    }

    @Override
    public CommandSpec spec() {
        return FlagSpecs
                .command("[OPTIONS] (worker|manager)", "Print the join command and its token.", "",
                        "Anyone with the token can join until it is rotated. Rotation does not affect existing"
                                + " nodes.")
                .flag("-q", "--quiet", "Print the token only.")
                .flag("--rotate", "Invalidate the token and print a new one.").build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        String name = flags.onlyArgument("worker|manager");
        CertificateRole role = switch (name) {
            case "worker" -> CertificateRole.CERTIFICATE_ROLE_WORKER;
            case "manager" -> CertificateRole.CERTIFICATE_ROLE_MANAGER;
            default -> throw new CliUsageException("unknown role " + name + ": expected worker or manager");
        };
        boolean quiet = flags.isSet("--quiet");
        StringBuilder text = new StringBuilder();
        if (flags.isSet("--rotate")) {
            invocation.client().call(RotateJoinTokenRequest.newBuilder()
                    .setRequest(invocation.newRequestId(0)).setRole(role).build(),
                    RotateJoinTokenResponse.getDefaultInstance());
            if (!quiet) {
                text.append("Successfully rotated ").append(name).append(" join token.\n\n");
            }
        }
        GetJoinTokenResponse response =
                invocation.client().call(GetJoinTokenRequest.newBuilder().setRole(role).build(),
                        GetJoinTokenResponse.getDefaultInstance());
        if (quiet) {
            text.append(response.getToken()).append('\n');
        } else {
            text.append("To add a ").append(name).append(" to this swarm, run the following command:\n\n    ")
                    .append(services.areInstalled()
                            ? JoinCommandText.forPackage(response)
                            : JoinCommandText.forProcess(response, name))
                    .append("\n\n");
        }
        invocation.out().append(text);
        return ExitCode.OK;
    }
}
