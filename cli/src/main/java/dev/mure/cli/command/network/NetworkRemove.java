package dev.mure.cli.command.network;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.connect.ControlApiException;
import dev.mure.cli.connect.ControlClient;
import dev.mure.cli.process.ExitCode;
import dev.mure.client.transport.Code;
import dev.mure.v1.RemoveNetworkRequest;
import dev.mure.v1.RemoveNetworkResponse;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure network rm}. Continues with the remaining networks if one cannot be removed. */
final class NetworkRemove implements Command {
    @Override
    public CommandSpec spec() {
        return FlagSpecs.command("[OPTIONS] NETWORK [NETWORK...]", "Remove one or more networks that no service uses.")
                .aliases("remove")
                .flag("-f", "--force", "Do not fail if the network does not exist.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        ExitCode exitCode = ExitCode.OK;
        for (String network : flags.requireArguments("NETWORK")) {
            try {
                invocation.client().call(RemoveNetworkRequest.newBuilder()
                        .setRequest(invocation.newRequestId(0)).setNetwork(network).build(),
                        RemoveNetworkResponse.getDefaultInstance(), ControlClient.TASK_STOP_TIME);
                invocation.out().append(network).append('\n');
            } catch (ControlApiException e) {
                if (e.exitCode() != ExitCode.FAILURE) {
                    throw e;
                }
                if (e.code() != Code.NOT_FOUND || !flags.isSet("--force")) {
                    invocation.err().append("mure: ").append(e.getMessage()).append('\n');
                    exitCode = ExitCode.FAILURE;
                }
            }
        }
        return exitCode;
    }
}
