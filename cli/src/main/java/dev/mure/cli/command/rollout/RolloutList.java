package dev.mure.cli.command.rollout;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FilterFlag;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.FormatFlags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.StaleReads;
import dev.mure.cli.format.HumanDuration;
import dev.mure.cli.format.Listing;
import dev.mure.cli.format.NaturalOrder;
import dev.mure.cli.process.ExitCode;
import dev.mure.docker.DockerText;
import dev.mure.node.template.GoDuration;
import dev.mure.v1.ListRolloutsRequest;
import dev.mure.v1.ListRolloutsResponse;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutState;
import dev.mure.v1.RolloutView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure rollout ls}. */
final class RolloutList implements Command {
    @Override
    public CommandSpec spec() {
        FlagSpecs specs = FlagSpecs.command("[OPTIONS]", "List the newest rollout of each service.").aliases("list");
        return StaleReads.declare(FormatFlags.declareForLists(specs, "service, state", "Print only service names."))
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        flags.requireNoArguments();
        FilterFlag filters = new FilterFlag(flags, "service", "state");
        List<String> states = parseStates(filters);
        List<RolloutView> rollouts = new ArrayList<>();
        ListRolloutsResponse response = invocation.client().call(ListRolloutsRequest.newBuilder()
                .addAllServices(filters.valuesOf("service")).setConsistency(StaleReads.consistency(flags)).build(),
                ListRolloutsResponse.getDefaultInstance());
        StaleReads.printNotice(invocation, response.getStaleness(), response.getIndex());
        for (RolloutView view : response.getRolloutsList()) {
            if (states.isEmpty() || states.contains(DockerText.of(view.getRollout().getState()))) {
                rollouts.add(view);
            }
        }
        rollouts.sort(BY_SERVICE);
        return FormatFlags.print(listing(rollouts, invocation),
                rollouts.stream().map(RolloutView::getServiceName).toList(), invocation);
    }

    private static List<String> parseStates(FilterFlag filters) {
        List<String> states = new ArrayList<>();
        for (String value : filters.valuesOf("state")) {
            String normalized = value.toLowerCase(Locale.ROOT);
            boolean known = false;
            for (RolloutState state : RolloutState.values()) {
                known |= state != RolloutState.UNRECOGNIZED && state != RolloutState.ROLLOUT_STATE_UNSPECIFIED
                        && DockerText.of(state).equals(normalized);
            }
            if (!known) {
                throw Flags.invalid("--filter state", value, "updating, paused, completed, rollback_started, "
                        + "rollback_paused or rollback_completed");
            }
            states.add(normalized);
        }
        return states;
    }

    private static Listing listing(List<RolloutView> rollouts, Invocation invocation) {
        Listing listing = new Listing(List.of(new Listing.Column("Service", "SERVICE"),
                new Listing.Column("State", "STATE"), new Listing.Column("From", "FROM"),
                new Listing.Column("To", "TO"),
                new Listing.Column("Done", "DONE"), new Listing.Column("InWork", "IN WORK"),
                new Listing.Column("Failed", "FAILED"), new Listing.Column("Started", "STARTED"),
                new Listing.Column("Estimate", "ESTIMATE"), new Listing.Column("Cause", "PAUSE CAUSE", false),
                new Listing.Column("Message", "MESSAGE", false)));
        for (RolloutView view : rollouts) {
            Rollout rollout = view.getRollout();
            listing.add(view.getServiceName(), DockerText.of(rollout.getState()),
                    Long.toString(rollout.getFromRevision()),
                    Long.toString(rollout.getToRevision()), view.getDone() + "/" + view.getSlots(),
                    Integer.toString(view.getInWork()), Integer.toString(view.getFailed()),
                    HumanDuration.ago(DockerText.since(rollout.getStartedAt(), invocation.environment().time().now())),
                    view.hasEstimate()
                            ? GoDuration.format(Duration.ofSeconds(Math.max(1, view.getEstimate().getSeconds())))
                            : "",
                    DockerText.of(rollout.getPauseCause()), rollout.getMessage());
        }
        return listing;
    }

    private static final Comparator<RolloutView> BY_SERVICE = new Comparator<>() {
        @Override
        public int compare(RolloutView left, RolloutView right) {
            return NaturalOrder.compare(left.getServiceName(), right.getServiceName());
        }
    };
}
