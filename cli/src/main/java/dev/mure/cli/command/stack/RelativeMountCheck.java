package dev.mure.cli.command.stack;

import dev.mure.cli.command.Invocation;
import dev.mure.compose.ComposeProject;
import dev.mure.compose.RelativeMount;
import dev.mure.spec.SpecLimits;
import dev.mure.v1.CheckHostPathsRequest;
import dev.mure.v1.CheckHostPathsResponse;
import dev.mure.v1.HostPathResult;
import dev.mure.v1.NodeSample;
import java.util.ArrayList;
import java.util.List;

/**
 * Warns about the nodes that lack the sources of a stack's relative mounts. The deployment continues, because the
 * scheduler prefers the nodes that have them.
 */
final class RelativeMountCheck {
    private RelativeMountCheck() {}

    static void run(Invocation invocation, List<RelativeMount> mounts) {
        List<HostPathResult> results = mounts.isEmpty() ? List.of() : query(invocation, mounts);
        List<RelativeMount> replaceable = new ArrayList<>();
        for (int i = 0; i < results.size(); i++) {
            RelativeMount mount = mounts.get(i);
            HostPathResult result = results.get(i);
            if (result.getMissing().getCount() + result.getUnchecked().getCount() > 0) {
                // A node that was not checked may have the real data.
                List<String> holders =
                        result.getUnchecked().getCount() == 0 ? result.getHolders().getNamesList() : List.of();
                invocation.warn(List.of(mount.warning(describe(result) + ": " + mount.advice(holders))));
                if (mount.fitsInConfig()) {
                    replaceable.add(mount);
                }
            }
        }
        if (!replaceable.isEmpty()) {
            invocation.err().append('\n').append(ComposeProject.asConfigs(replaceable)).append('\n');
        }
    }

    private static List<HostPathResult> query(Invocation invocation, List<RelativeMount> mounts) {
        CheckHostPathsRequest.Builder request = CheckHostPathsRequest.newBuilder();
        mounts.stream().limit(SpecLimits.ELEMENTS).forEach(mount -> request.addChecksBuilder()
                .setPath(mount.source().toString()).addAllConstraints(mount.constraints()));
        return invocation.client().call(request.build(), CheckHostPathsResponse.getDefaultInstance()).getResultsList();
    }

    private static String describe(HostPathResult result) {
        List<String> parts = new ArrayList<>();
        if (result.getMissing().getCount() > 0) {
            parts.add("is missing on " + names(result.getMissing()));
        }
        if (result.getUnchecked().getCount() > 0) {
            parts.add("could not be checked on " + names(result.getUnchecked()));
        }
        return String.join(" and ", parts);
    }

    private static String names(NodeSample nodes) {
        int omitted = nodes.getCount() - nodes.getNamesCount();
        return String.join(", ", nodes.getNamesList()) + (omitted > 0 ? " and " + omitted + " more" : "");
    }
}
