package dev.mure.cli.command.network;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FilterFlag;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.FormatFlags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.StaleReads;
import dev.mure.cli.format.Listing;
import dev.mure.cli.format.NaturalOrder;
import dev.mure.cli.process.ExitCode;
import dev.mure.docker.DockerText;
import dev.mure.docker.NetworkDocument;
import dev.mure.v1.Label;
import dev.mure.v1.ListNetworksRequest;
import dev.mure.v1.ListNetworksResponse;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NetworkView;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure network ls}. */
final class NetworkList implements Command {
    private static final String[] FILTERS = {"dangling", "driver", "id", "label", "name", "scope", "type"};

    @Override
    public CommandSpec spec() {
        return StaleReads
                .declare(
                        FormatFlags.declareForLists(FlagSpecs.command("[OPTIONS]", "List the networks of the cluster."),
                                String.join(", ", FILTERS)))
                .flag("--no-trunc", "Do not truncate IDs.")
                .aliases("list")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        flags.requireNoArguments();
        FilterFlag filters = new FilterFlag(flags, FILTERS);
        filters.requireBoolean("dangling");
        ListNetworksResponse response = invocation.client()
                .call(ListNetworksRequest.newBuilder().setConsistency(StaleReads.consistency(flags)).build(),
                        ListNetworksResponse.getDefaultInstance());
        StaleReads.printNotice(invocation, response.getStaleness(), response.getIndex());
        List<NetworkView> networks = response.getNetworksList().stream()
                .filter(network -> matches(network, filters))
                .sorted((left, right) -> NaturalOrder.compare(left.getNetwork().getName(),
                        right.getNetwork().getName()))
                .toList();
        boolean fullIds = flags.isSet("--no-trunc");
        return FormatFlags.print(listing(networks, fullIds),
                networks.stream().map(network -> formatId(network.getNetwork(), fullIds)).toList(), invocation);
    }

    private static boolean matches(NetworkView view, FilterFlag filters) {
        NamedObject network = view.getNetwork();
        return filters.allows("dangling", Boolean.toString(view.getServicesCount() == 0)::equals)
                && filters.allows("driver", NetworkDocument.DRIVER::equals)
                && filters.allows("scope", NetworkDocument.SCOPE::equals)
                && filters.allows("type", "custom"::equals)
                && filters.allows("id", network.getId()::contains)
                && filters.allows("name", network.getName()::contains)
                && filters.allowsLabels(network.getLabelsList());
    }

    private static Listing listing(List<NetworkView> networks, boolean fullIds) {
        Listing listing = new Listing(List.of(new Listing.Column("ID", "NETWORK ID"),
                new Listing.Column("Name", "NAME"), new Listing.Column("Driver", "DRIVER"),
                new Listing.Column("Scope", "SCOPE"), new Listing.Column("Subnet", "SUBNET", false),
                new Listing.Column("IPv4", "IPV4", false), new Listing.Column("IPv6", "IPV6", false),
                new Listing.Column("Internal", "INTERNAL", false), new Listing.Column("Labels", "LABELS", false),
                new Listing.Column("CreatedAt", "CREATED AT", false)));
        for (NetworkView view : networks) {
            NamedObject network = view.getNetwork();
            listing.add(formatId(network, fullIds), network.getName(), NetworkDocument.DRIVER, NetworkDocument.SCOPE,
                    network.getNetwork().getSubnet(), true, false, network.getNetwork().getInternal(),
                    network.getLabelsList().stream().map(NetworkList::formatLabel).collect(Collectors.joining(",")),
                    DockerText.formatUtc(network.getMeta().getCreatedAt()));
        }
        return listing;
    }

    private static String formatLabel(Label label) {
        return label.getKey() + '=' + label.getValue();
    }

    private static String formatId(NamedObject network, boolean full) {
        return full ? network.getId() : DockerText.shortId(network.getId());
    }
}
