package dev.mure.cli.command.network;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.InspectFlags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.StaleReads;
import dev.mure.cli.connect.ControlApiException;
import dev.mure.cli.process.ExitCode;
import dev.mure.client.transport.Code;
import dev.mure.docker.NetworkDocument;
import dev.mure.v1.ListNetworksRequest;
import dev.mure.v1.ListNetworksResponse;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure network inspect}. Prints the networks that exist, even if others are not found. */
final class NetworkInspect implements Command {
    @Override
    public CommandSpec spec() {
        return StaleReads
                .declare(FlagSpecs.command("[OPTIONS] NETWORK [NETWORK...]", "Show details of one or more networks.")
                        .value("-f", "--format", "FORMAT", "'json' or a template such as '{{.Id}}'.")
                        .flag("-v", "--verbose", "Also show the attached services and the addresses of their tasks."))
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        List<Object> documents = new ArrayList<>();
        List<String> missing = new ArrayList<>();
        for (String name : flags.requireArguments("NETWORK")) {
            try {
                ListNetworksResponse response = invocation.client().call(ListNetworksRequest.newBuilder()
                        .addNetworks(name).setConsistency(StaleReads.consistency(flags)).build(),
                        ListNetworksResponse.getDefaultInstance());
                StaleReads.printNotice(invocation, response.getStaleness(), response.getIndex());
                documents.add(NetworkDocument.effective(response.getNetworks(0), flags.isSet("--verbose")));
            } catch (ControlApiException e) {
                if (e.code() != Code.NOT_FOUND) {
                    throw e;
                }
                missing.add(name);
            }
        }
        InspectFlags.print(invocation, documents);
        for (String name : missing) {
            invocation.err().append("mure: no such network: ").append(name).append('\n');
        }
        return missing.isEmpty() ? ExitCode.OK : ExitCode.FAILURE;
    }
}
