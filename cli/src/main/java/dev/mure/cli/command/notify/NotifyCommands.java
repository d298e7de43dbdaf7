package dev.mure.cli.command.notify;

import com.google.protobuf.Timestamp;
import dev.mure.cli.command.Command;
import dev.mure.cli.command.CommandGroup;
import dev.mure.cli.command.EachArgument;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.FormatFlags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.StaleReads;
import dev.mure.cli.format.HumanDuration;
import dev.mure.cli.format.Listing;
import dev.mure.cli.process.ExitCode;
import dev.mure.features.ProtoTime;
import dev.mure.v1.DeliveryFailure;
import dev.mure.v1.ListReceiversRequest;
import dev.mure.v1.ListReceiversResponse;
import dev.mure.v1.Receiver;
import dev.mure.v1.ReceiverView;
import dev.mure.v1.RemoveReceiverRequest;
import dev.mure.v1.RemoveReceiverResponse;
import dev.mure.v1.TestReceiverRequest;
import dev.mure.v1.TestReceiverResponse;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;

/** The {@code notify} command group. */
public final class NotifyCommands implements CommandGroup {
    @Override
    public String description() {
        return "Send notifications of problems to Slack, ntfy or a webhook.";
    }

    @Override
    public List<String> verbs() {
        return List.of("add", "ls", "rm", "test");
    }

    @Override
    public @Nullable Command verb(String name) {
        return switch (name) {
            case "add" -> new NotifyAdd();
            case "ls", "list" -> new NotifyList();
            case "rm", "remove" -> new NotifyRemove();
            case "test" -> new NotifyCheck();
            default -> null;
        };
    }

    /** {@code mure notify ls}. */
    private static final class NotifyList implements Command {
        @Override
        public CommandSpec spec() {
            FlagSpecs specs = FlagSpecs.command("[OPTIONS]",
                    "List the receivers, with the messages that wait for them. URLs are never shown.");
            return StaleReads.declare(FormatFlags.declareForTables(specs, "Print only names.")).aliases("list").build();
        }

        @Override
        public ExitCode run(Invocation invocation) {
            Flags flags = invocation.flags();
            flags.requireNoArguments();
            ListReceiversResponse response = invocation.client().call(
                    ListReceiversRequest.newBuilder().setConsistency(StaleReads.consistency(flags)).build(),
                    ListReceiversResponse.getDefaultInstance());
            StaleReads.printNotice(invocation, response.getStaleness(), response.getIndex());
            if (flags.isSet("--quiet") && flags.value("--format") == null) {
                response.getReceiversList().forEach(view -> invocation.out().append(view.getName()).append('\n'));
                return ExitCode.OK;
            }
            Listing listing = new Listing(List.of(new Listing.Column("Name", "NAME"),
                    new Listing.Column("Format", "FORMAT"), new Listing.Column("Output", "OUTPUT"),
                    new Listing.Column("Queued", "QUEUED"), new Listing.Column("LastMessage", "LAST MESSAGE"),
                    new Listing.Column("Problem", "PROBLEM")));
            for (ReceiverView view : response.getReceiversList()) {
                Receiver receiver = view.getReceiver();
                DeliveryFailure failure = receiver.getFailure();
                listing.add(view.getName(), receiver.getFormat().name().toLowerCase(Locale.ROOT),
                        receiver.getIncludeOutput() ? "yes" : "no", Integer.toString(view.getQueued()),
                        receiver.hasDeliveredAt() ? ago(receiver.getDeliveredAt(), response.getNow()) : "",
                        receiver.hasFailure()
                                ? failure.getError() + " (since " + ago(failure.getSince(), response.getNow()) + ")"
                                : "");
            }
            return FormatFlags.print(listing, invocation);
        }

        private static String ago(Timestamp time, Timestamp now) {
            return HumanDuration.ago(Duration.between(ProtoTime.toInstant(time), ProtoTime.toInstant(now)));
        }
    }

    /** {@code mure notify rm}. */
    private static final class NotifyRemove implements Command {
        @Override
        public CommandSpec spec() {
            return FlagSpecs
                    .command("NAME [NAME...]", "Remove one or more receivers, with the messages that wait for them.")
                    .aliases("remove").build();
        }

        @Override
        public ExitCode run(Invocation invocation) {
            return EachArgument.run(invocation, "NAME", name -> {
                invocation.client().call(
                        RemoveReceiverRequest.newBuilder().setRequest(invocation.newRequestId(0)).setName(name)
                                .build(),
                        RemoveReceiverResponse.getDefaultInstance());
                invocation.out().append(name).append('\n');
            });
        }
    }

    /** {@code mure notify test}. */
    private static final class NotifyCheck implements Command {
        /** The leader waits 10 seconds for the receiver. */
        private static final Duration DELIVERY_TIME = Duration.ofSeconds(12);

        @Override
        public CommandSpec spec() {
            return FlagSpecs.command("NAME", "Send a receiver a test message now.", "",
                    "The leader sends it, ahead of any messages that wait. Fails unless the receiver accepts it.")
                    .build();
        }

        @Override
        public ExitCode run(Invocation invocation) {
            String name = invocation.flags().onlyArgument("NAME");
            invocation.client().call(
                    TestReceiverRequest.newBuilder().setRequest(invocation.newRequestId(0)).setName(name).build(),
                    TestReceiverResponse.getDefaultInstance(), DELIVERY_TIME);
            invocation.out().append(name).append(" accepted the test\n");
            return ExitCode.OK;
        }
    }
}
