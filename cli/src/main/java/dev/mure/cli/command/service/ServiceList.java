package dev.mure.cli.command.service;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FilterFlag;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.FormatFlags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.StaleReads;
import dev.mure.cli.command.service.flags.SpecFlags;
import dev.mure.cli.process.ExitCode;
import dev.mure.v1.ListServicesRequest;
import dev.mure.v1.ListServicesResponse;
import dev.mure.v1.ServiceView;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure service ls}. */
final class ServiceList implements Command {
    @Override
    public CommandSpec spec() {
        return StaleReads.declare(
                FormatFlags.declareForLists(FlagSpecs.command("[OPTIONS]", "List services."), "id, label, mode, name"))
                .aliases("list").build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        flags.requireNoArguments();
        FilterFlag filters = new FilterFlag(flags, "id", "label", "mode", "name");
        ListServicesRequest request =
                ListServicesRequest.newBuilder().addAllIds(filters.valuesOf("id")).addAllNames(filters.valuesOf("name"))
                        .addAllLabels(filters.valuesOf("label")).setConsistency(StaleReads.consistency(flags)).build();
        List<String> modes = filters.valuesOf("mode");
        for (String mode : modes) {
            if (!List.of("replicated", "global", "replicated-job", "global-job").contains(mode)) {
                throw Flags.invalid("--filter mode", mode, SpecFlags.MODES);
            }
        }
        List<ServiceView> services = new ArrayList<>();
        ListServicesResponse response = invocation.client().call(request, ListServicesResponse.getDefaultInstance());
        StaleReads.printNotice(invocation, response.getStaleness(), response.getIndex());
        for (ServiceView service : response.getServicesList()) {
            if (modes.isEmpty() || modes.contains(ServiceListing.mode(service).replace(' ', '-'))) {
                services.add(service);
            }
        }
        return ServiceListing.print(services, invocation);
    }
}
