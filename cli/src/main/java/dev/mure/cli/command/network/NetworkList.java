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
import java.util.function.Predicate;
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
        for (String dangling : filters.valuesOf("dangling")) {
            if (!List.of("true", "false").contains(dangling)) {
                throw Flags.invalid("--filter dangling", dangling, "true or false");
            }
        }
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
        if (flags.isSet("--quiet") && flags.value("--format") == null) {
            networks.forEach(network -> invocation.out().append(formatId(network.getNetwork(), fullIds)).append('\n'));
            return ExitCode.OK;
        }
        return FormatFlags.print(listing(networks, fullIds), invocation);
    }

    private static boolean matches(NetworkView view, FilterFlag filters) {
        NamedObject network = view.getNetwork();
        return matchesAny(filters.valuesOf("dangling"), Boolean.toString(view.getServicesCount() == 0)::equals)
                && matchesAny(filters.valuesOf("driver"), NetworkDocument.DRIVER::equals)
                && matchesAny(filters.valuesOf("scope"), NetworkDocument.SCOPE::equals)
                && matchesAny(filters.valuesOf("type"), "custom"::equals)
                && matchesAny(filters.valuesOf("id"), network.getId()::contains)
                && matchesAny(filters.valuesOf("name"), network.getName()::contains)
                && filters.valuesOf("label").stream().allMatch(filter -> network.getLabelsList().stream()
                        .anyMatch(label -> filter.equals(label.getKey()) || filter.equals(formatLabel(label))));
    }

    private static boolean matchesAny(List<String> filter, Predicate<String> predicate) {
        return filter.isEmpty() || filter.stream().anyMatch(predicate);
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
