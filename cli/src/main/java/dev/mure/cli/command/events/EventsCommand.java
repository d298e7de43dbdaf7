package dev.mure.cli.command.events;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FilterFlag;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.FormatFlags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.process.ExitCode;
import dev.mure.docker.EventDocument;
import dev.mure.features.ProtoTime;
import dev.mure.node.template.JsonTreeWriter;
import dev.mure.node.template.Template;
import dev.mure.v1.Event;
import dev.mure.v1.Label;
import dev.mure.v1.WatchEventsRequest;
import dev.mure.v1.WatchEventsResponse;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure events}: prints one line per event, in Docker's format. */
public final class EventsCommand implements Command {
    private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss.SSSSSSSSSXXX");

    @Override
    public CommandSpec spec() {
        return FlagSpecs.command("[OPTIONS]",
                "Show events of services, nodes, secrets, configs, networks, volumes and domains, and who caused them.",
                "",
                "Streams until interrupted, or until --until. Managers retain events for one day, at most 10,000."
                        + " An update names the settings that it changed, and the revision."
                        + " Failed tasks raise 'task-failed' events, at most one a minute per service."
                        + " Tasks that are killed after their stop grace period raise 'task-killed' events,"
                        + " and failed pre_stop hooks 'hook-failed' events. A 'task-stop' event gives the cause of a planned stop, in a rollout for its first 20 slots.")
                .value("--since", "TIME",
                        "Show events since this time: 2026-01-02T13:23:37Z, yesterday, seconds since 1970, or how long"
                                + " ago, such as 42m or 2d. Default: now.")
                .value("--until", "TIME", "Stream events until this time. 0s prints past events and exits.")
                .list("-f", "--filter", "KEY=VALUE",
                        "Filter by: " + String.join(", ", EventDocument.FILTERS)
                                + ". May be repeated.")
                .value("--format", "FORMAT", "'json' or a template such as '{{.Type}} {{.Action}} {{.Actor.ID}}'.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        flags.requireNoArguments();
        Function<Event, String> formatter = formatter(flags.value("--format"));
        WatchEventsRequest.Builder request = WatchEventsRequest.newBuilder();
        FilterFlag filters = new FilterFlag(flags, EventDocument.FILTERS.toArray(String[]::new));
        for (String key : EventDocument.FILTERS) {
            filters.valuesOf(key).forEach(value -> request.addFilters(Label.newBuilder().setKey(key).setValue(value)));
        }
        Instant now = invocation.environment().time().now();
        if (flags.has("--since")) {
            request.setSince(flags.time("--since", now));
        }
        if (flags.has("--until")) {
            request.setUntil(flags.time("--until", now));
        }
        Warnings warnings = new Warnings(invocation);
        invocation.client().streams().follow(request::build, WatchEventsResponse.getDefaultInstance(),
                response -> {
                    warnings.onResponse(response);
                    print(response, formatter, invocation, request);
                }, warning -> invocation.warn(List.of(warning)), () -> {});
        warnings.onEnd();
        return ExitCode.OK;
    }

    private static void print(WatchEventsResponse response, Function<Event, String> formatter, Invocation invocation,
            WatchEventsRequest.Builder nextRequest) {
        for (Event event : response.getEventsList()) {
            invocation.out().append(formatter.apply(event)).append('\n');
        }
        invocation.out().flush();
        nextRequest.setAfterIndex(response.getIndex());
    }

    private static Function<Event, String> formatter(@Nullable String format) {
        if (format == null || format.isEmpty()) {
            return EventsCommand::formatDefault;
        }
        if (format.equals("json")) {
            return event -> JsonTreeWriter.compact(EventDocument.of(event));
        }
        try {
            Template template = Template.parse(format, EventDocument.of(Event.getDefaultInstance()));
            return event -> render(template, event);
        } catch (IllegalArgumentException e) {
            throw FormatFlags.invalidTemplate(e);
        }
    }

    private static String render(Template template, Event event) {
        try {
            return template.render(EventDocument.of(event));
        } catch (IllegalArgumentException e) {
            throw FormatFlags.invalidTemplate(e);
        }
    }

    private static String formatDefault(Event event) {
        Instant time = ProtoTime.toInstant(event.getAt());
        return TIME.format(time.atZone(ZoneId.systemDefault())) + ' ' + event.getType() + ' ' + event.getAction() + ' '
                + event.getId() + event.getAttributesList().stream()
                        .map(attribute -> attribute.getKey() + '=' + attribute.getValue())
                        .collect(Collectors.joining(", ", " (", ")"));
    }

    /** Warns if the output is incomplete. */
    private static final class Warnings {
        /** With a keep-alive every five seconds, this many outlast an election. */
        private static final int STALE_KEEP_ALIVES = 2;
        private static final String STALE = "the manager has no leader, so newer events may be missing:"
                + " see 'mure swarm status', or use another manager";

        private final Invocation invocation;
        private int staleKeepAlives;

        Warnings(Invocation invocation) {
            this.invocation = invocation;
        }

        void onResponse(WatchEventsResponse response) {
            if (response.getGap()) {
                invocation.warn(List.of("earlier events may be missing: the managers no longer retain them"));
            }
            if (!response.getStale()) {
                staleKeepAlives = 0;
            } else if (response.getEventsCount() == 0 && ++staleKeepAlives == STALE_KEEP_ALIVES) {
                invocation.warn(List.of(STALE));
            }
        }

        void onEnd() {
            if (staleKeepAlives > 0 && staleKeepAlives < STALE_KEEP_ALIVES) {
                invocation.warn(List.of(STALE));
            }
        }
    }
}
