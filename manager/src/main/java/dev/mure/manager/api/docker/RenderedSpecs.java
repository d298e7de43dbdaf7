package dev.mure.manager.api.docker;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import dev.mure.docker.PortEntry;
import dev.mure.docker.SpecJson;
import dev.mure.node.template.JsonTreeWriter.Serialized;
import dev.mure.v1.DockerSpec;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.TaskView;
import java.time.Duration;
import java.util.Optional;

/**
 * Renders specs as they were sent, and caches the results, because that is most of the work of a list. The key is the
 * whole input, as the Control API gave it to the caller. So an entry cannot be outdated, and cannot show more than the
 * caller may see. Thread-safe.
 */
final class RenderedSpecs {

    /** Stands for the objects around an entry's bytes. */
    private static final int ENTRY_BYTES = 512;
    /** Estimates a message's memory from its serialized size. Most keys share their parts with the state. */
    private static final int MESSAGE_EXPANSION = 4;

    private final Cache<Key, Rendered> cache;

    /** The JSON of a spec, and the parts of a service's {@code Endpoint} that follow from it if it publishes ports. */
    record Rendered(Serialized spec, Optional<Published> published) {

        private int characters() {
            return spec.json().length()
                    + published.map(both -> both.endpointSpec.json().length() + both.ports.json().length()).orElse(0);
        }
    }

    record Published(Serialized endpointSpec, Serialized ports) {}

    private enum Form {
        SERVICE, SERVICE_WITH_DEFAULTS, TASK
    }

    private record Key(DockerSpec spec, int slots, Form form) {}

    RenderedSpecs(long maxBytes) {
        cache = CacheBuilder.newBuilder()
                .concurrencyLevel(1)
                .maximumWeight(maxBytes)
                .<Key, Rendered>weigher((key, value) -> ENTRY_BYTES
                        + MESSAGE_EXPANSION * key.spec.getSerializedSize() + Character.BYTES * value.characters())
                .expireAfterAccess(Duration.ofHours(1))
                .build();
    }

    /** @param slots as for {@link SpecJson#of} */
    Rendered ofService(DockerSpec spec, int slots, boolean insertDefaults) {
        return get(spec, slots, insertDefaults ? Form.SERVICE_WITH_DEFAULTS : Form.SERVICE);
    }

    Serialized ofTask(TaskView task) {
        return get(DockerSpec.newBuilder()
                .setSpec(ServiceSpec.newBuilder().setTask(task.getSpec()))
                .addAllSentFields(task.getSentFieldsList())
                .setImageDigest(task.getImageDigest())
                .build(), 0, Form.TASK).spec;
    }

    private Rendered get(DockerSpec spec, int slots, Form form) {
        Key key = new Key(spec, slots, form);
        Rendered rendered = cache.getIfPresent(key);
        if (rendered == null) {
            rendered = render(spec, slots, form);
            cache.put(key, rendered);
        }
        return rendered;
    }

    private static Rendered render(DockerSpec spec, int slots, Form form) {
        SpecJson complete = SpecJson.of(spec.getSpec(), slots);
        SpecJson sent = complete.withSentFields(spec.getSentFieldsList(), spec.getImageDigest());
        return switch (form) {
            case SERVICE -> service(sent, spec.getSpec());
            case SERVICE_WITH_DEFAULTS -> service(sent.withDefaultsOf(complete), spec.getSpec());
            case TASK -> new Rendered(sent.serializedTask(), Optional.empty());
        };
    }

    private static Rendered service(SpecJson shown, ServiceSpec stored) {
        return new Rendered(shown.serialized(), PortEntry.of(stored).isEmpty()
                ? Optional.empty()
                : Optional.of(new Published(shown.serializedEndpoint(),
                        Serialized.of(shown.publishedPorts(stored.getEndpoint().getPortsList())))));
    }
}
