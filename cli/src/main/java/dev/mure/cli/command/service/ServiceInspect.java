package dev.mure.cli.command.service;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.InspectFlags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.StaleReads;
import dev.mure.cli.command.names.NameHints;
import dev.mure.cli.command.names.NameKind;
import dev.mure.cli.command.service.flags.KnownNetworks;
import dev.mure.cli.connect.ControlApiException;
import dev.mure.cli.format.ControlCharacters;
import dev.mure.cli.process.ExitCode;
import dev.mure.client.transport.Code;
import dev.mure.docker.ServiceDocument;
import dev.mure.node.registry.ImageName;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.GetServiceRequest;
import dev.mure.v1.GetServiceResponse;
import dev.mure.v1.ServiceView;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure service inspect}. Prints the services that exist, even if others are not found. */
final class ServiceInspect implements Command {
    @Override
    public CommandSpec spec() {
        return StaleReads.declare(InspectFlags
                .declare(FlagSpecs.command("[OPTIONS] SERVICE [SERVICE...]", "Show details of one or more services."),
                        "{{json .UpdateStatus}}"))
                .value("--revision", "N", "Show the spec of an older revision, as listed by 'service history'.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        List<String> names = flags.requireArguments("SERVICE");
        boolean pretty = InspectFlags.isPretty(flags);
        long revision = flags.has("--revision") ? flags.positiveNumber("--revision") : 0;
        List<String> errors = new ArrayList<>();
        List<Object> documents = new ArrayList<>();
        for (String name : names) {
            try {
                GetServiceResponse response = invocation.client()
                        .call(GetServiceRequest.newBuilder().setService(name).setRevision(revision)
                                .setConsistency(StaleReads.consistency(flags)).build(),
                                GetServiceResponse.getDefaultInstance());
                StaleReads.printNotice(invocation, response.getStaleness(), response.getIndex());
                ServiceView service = withPushedImageDigest(response.getService());
                KnownNetworks networks =
                        KnownNetworks.of(service.getSpec(), invocation, StaleReads.consistency(flags));
                if (pretty) {
                    invocation.out()
                            .append(PrettyService.print(ControlCharacters.escape(service), networks,
                                    invocation.environment().time().now()));
                } else {
                    documents.add(ServiceDocument.of(service, networks.networks()));
                }
            } catch (ControlApiException e) {
                if (e.code() != Code.NOT_FOUND) {
                    throw e;
                }
                // With --revision, the revision may be what is missing; the manager's message distinguishes the two.
                errors.add((revision == 0 ? "no such service: " + name : e.getMessage())
                        + NameHints.of(e, invocation.client(), List.of(NameKind.SERVICE), name));
            }
        }
        if (!pretty) {
            InspectFlags.print(invocation, documents);
        }
        for (String error : errors) {
            invocation.err().append("mure: ").append(error).append('\n');
        }
        return errors.isEmpty() ? ExitCode.OK : ExitCode.FAILURE;
    }

    /** Names a pushed image as {@code NAME@DIGEST}, which identifies the pinned version in {@code --image} too. */
    private static ServiceView withPushedImageDigest(ServiceView service) {
        ContainerSpec container = service.getSpec().getTask().getContainer();
        if (container.getPushedImage().isEmpty()) {
            return service;
        }
        ServiceView.Builder pinned = service.toBuilder();
        pinned.getSpecBuilder().getTaskBuilder().getContainerBuilder()
                .setImage(ImageName.parse(container.getImage()).pinnedTo(container.getPushedImage()).reference());
        return pinned.build();
    }
}
