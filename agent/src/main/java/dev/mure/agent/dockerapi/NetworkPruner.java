package dev.mure.agent.dockerapi;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.mure.agent.dockerapi.EngineNetworks.EngineNetwork;
import dev.mure.agent.network.NodeNetworks;
import dev.mure.node.template.GoDuration;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.math.BigDecimal;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.temporal.ChronoField;
import java.time.temporal.TemporalAccessor;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Serves {@code docker network prune}: removes unused local networks, but never the bridges of overlay networks. */
final class NetworkPruner {

    private static final String WITHOUT_LABEL = "label!";
    private static final DateTimeFormatter TIMESTAMP_FORMAT = new DateTimeFormatterBuilder()
            .append(DateTimeFormatter.ISO_LOCAL_DATE)
            .appendPattern("['T'HH[:mm[:ss")
            .appendFraction(ChronoField.NANO_OF_SECOND, 0, 9, true)
            .optionalEnd().optionalEnd().optionalEnd()
            .appendPattern("[XXX]")
            .parseDefaulting(ChronoField.HOUR_OF_DAY, 0)
            .parseDefaulting(ChronoField.MINUTE_OF_HOUR, 0)
            .toFormatter(Locale.ROOT);

    private final Backend engine;

    NetworkPruner(Backend engine) {
        this.engine = engine;
    }

    ProxyResponse prune(ProxyRequest request) throws ApiException {
        FilterParameter filters = FilterParameter.of(request);
        if (filters.get(WITHOUT_LABEL).isEmpty()) {
            return engine.call(filters.plus(WITHOUT_LABEL, List.of(NodeNetworks.NETWORK_ID_LABEL)).applyTo(request));
        }
        // The engine keeps a network only if it has all labels of this filter, so a second label cannot be added.
        FilterParameter unused = new FilterParameter(Map.of("dangling", List.of("true"), "type", List.of("custom")));
        EngineNetworks candidates =
                EngineNetworks.of(engine.call(unused.applyTo(ProxyRequest.get("/networks"))).orThrow());
        JsonArray deleted = new JsonArray();
        for (EngineNetwork network : select(candidates, filters, ZonedDateTime.now(ZoneId.systemDefault()))) {
            // The engine rejects the removal if a container has attached in the meantime.
            if (engine.call(ProxyRequest.of(HttpMethod.DELETE, "/networks/" + network.id())).isSuccess()) {
                deleted.add(network.name());
            }
        }
        JsonObject report = new JsonObject();
        report.add("NetworksDeleted", deleted);
        return ProxyResponse.json(HttpResponseStatus.OK, report);
    }

    /** Selects the networks to remove, for filters that include {@code label!}. */
    static List<EngineNetwork> select(EngineNetworks unused, FilterParameter filters, ZonedDateTime now)
            throws ApiException {
        for (String key : filters.values().keySet()) {
            if (!Set.of("label", WITHOUT_LABEL, "until").contains(key)) {
                throw new ApiException(HttpResponseStatus.BAD_REQUEST, "invalid filter '" + key + "'");
            }
        }
        Optional<Instant> until = parseUntil(filters.get("until"), now);
        return unused.all().stream().filter(network -> {
            JsonObject labels = JsonFields.object(network.json(), "Labels");
            return network.isLocal() && !JsonFields.isTrue(network.json(), "ConfigOnly")
                    && filters.matchesAll("label", labels) && !filters.matchesAll(WITHOUT_LABEL, labels)
                    && until.filter(cutoff -> created(network).isAfter(cutoff)).isEmpty();
        }).toList();
    }

    private static Instant created(EngineNetwork network) {
        return OffsetDateTime.parse(JsonFields.string(network.json(), "Created")).toInstant();
    }

    /** Parses a duration before now, seconds since the epoch, or a date with an optional time and offset. */
    private static Optional<Instant> parseUntil(List<String> values, ZonedDateTime now) throws ApiException {
        if (values.isEmpty()) {
            return Optional.empty();
        }
        if (values.size() > 1) {
            throw new ApiException(HttpResponseStatus.BAD_REQUEST, "more than one until filter specified");
        }
        String text = values.getFirst();
        try {
            if (text.matches("\\d{1,11}(\\.\\d{1,9})?")) {
                return Optional.of(Instant.ofEpochMilli(new BigDecimal(text).movePointRight(3).longValue()));
            }
            if (!text.contains("-")) {
                return Optional.of(now.toInstant().minus(GoDuration.parse(text)));
            }
            TemporalAccessor time = TIMESTAMP_FORMAT.withZone(now.getZone()).parse(text);
            return Optional.of(Instant.from(time));
        } catch (IllegalArgumentException | DateTimeException e) {
            throw new ApiException(HttpResponseStatus.BAD_REQUEST,
                    "invalid filter 'until=" + text + "': expected a duration such as 24h, or a timestamp");
        }
    }
}
