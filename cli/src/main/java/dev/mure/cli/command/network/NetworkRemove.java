package dev.mure.cli.command.network;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.EachArgument;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.connect.ControlClient;
import dev.mure.cli.process.ExitCode;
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
        return EachArgument.run(invocation, "NETWORK", flags.isSet("--force"), network -> {
            invocation.client().call(RemoveNetworkRequest.newBuilder()
                    .setRequest(invocation.newRequestId(0)).setNetwork(network).build(),
                    RemoveNetworkResponse.getDefaultInstance(), ControlClient.TASK_STOP_TIME);
            invocation.out().append(network).append('\n');
        });
    }
}
