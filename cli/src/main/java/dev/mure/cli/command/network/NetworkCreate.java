package dev.mure.cli.command.network;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.LabelEdits;
import dev.mure.cli.command.UnsupportedFlag;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.ExitCode;
import dev.mure.v1.CreateNetworkRequest;
import dev.mure.v1.CreateNetworkResponse;
import dev.mure.v1.Network;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure network create}. */
final class NetworkCreate implements Command {
    private static final String IPAM_REASON =
            "each node allocates addresses from its own part of the subnet; use --subnet";

    private static final List<UnsupportedFlag> UNSUPPORTED_FLAGS = List.of(
            new UnsupportedFlag("--scope", true, List.of("", "swarm"), "networks span all nodes"),
            new UnsupportedFlag("--ipv4", false, List.of("true"), "networks have IPv4 addresses only"),
            new UnsupportedFlag("--ipv6", false, List.of("false"), "networks have IPv4 addresses only"),
            new UnsupportedFlag("--ingress", false, List.of("false"), "published ports need no network"),
            new UnsupportedFlag("--config-only", false, List.of("false"),
                    "each network has its own configuration"),
            new UnsupportedFlag("--config-from", true, List.of(""), "each network has its own configuration"),
            new UnsupportedFlag("--gateway", true, List.of(), IPAM_REASON),
            new UnsupportedFlag("--ip-range", true, List.of(), IPAM_REASON),
            new UnsupportedFlag("--aux-address", true, List.of(), IPAM_REASON),
            new UnsupportedFlag("--ipam-driver", true, List.of("", "default"), IPAM_REASON),
            new UnsupportedFlag("--ipam-opt", true, List.of(), IPAM_REASON));

    @Override
    public CommandSpec spec() {
        FlagSpecs specs = FlagSpecs
                .command("[OPTIONS] NETWORK", "Create a network that connects services across nodes.", "",
                        "All traffic between nodes is encrypted.")
                .list("--subnet", "RANGE",
                        "Subnet in CIDR format, for example 10.80.0.0/16; from /8 to /26. Default: a free range for"
                                + " 127 nodes.")
                .flag("--internal", "Block all traffic into and out of the network.")
                .flag("--attachable", "Allow standalone containers to attach: 'docker run --network NETWORK'.")
                .list("--label", "KEY=VALUE", "Set a label on the network. May be repeated.")
                .value("-d", "--driver", "DRIVER", "overlay or bridge, which are equivalent in Mure.")
                .list("-o", "--opt", "KEY=VALUE",
                        "Docker driver option. com.docker.network.driver.mtu=1400 lowers the MTU; other options are"
                                + " stored and shown, but have no effect. May be repeated.");
        UNSUPPORTED_FLAGS.forEach(flag -> flag.declare(specs));
        return specs.build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        String name = flags.onlyArgument("NETWORK");
        UNSUPPORTED_FLAGS.forEach(flag -> flag.check(flags));
        String driver = flags.value("--driver");
        if (driver != null && !List.of("overlay", "bridge").contains(driver)) {
            throw new CliUsageException("--driver " + driver + " is not supported: use overlay");
        }
        List<String> subnets = flags.values("--subnet");
        if (subnets.size() > 1) {
            throw new CliUsageException("--subnet " + subnets.get(1) + ": a network can have only one subnet");
        }
        CreateNetworkRequest request = CreateNetworkRequest.newBuilder()
                .setRequest(invocation.newRequestId(0))
                .setName(name)
                .addAllLabels(LabelEdits.change(List.of(), List.of(), flags.values("--label"), "--label"))
                .setNetwork(Network.newBuilder()
                        .setSubnet(subnets.isEmpty() ? "" : subnets.getFirst())
                        .setInternal(flags.isSet("--internal"))
                        .setAttachable(flags.isSet("--attachable"))
                        .addAllOptions(LabelEdits.change(List.of(), List.of(), flags.values("--opt"), "--opt")))
                .build();
        CreateNetworkResponse created = invocation.client().call(request, CreateNetworkResponse.getDefaultInstance());
        invocation.warn(created.getWarningsList());
        invocation.out().append(created.getId()).append('\n');
        return ExitCode.OK;
    }
}
