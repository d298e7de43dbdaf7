package dev.mure.manager.operations.service;

import dev.mure.manager.operations.domain.DomainChecks;
import dev.mure.manager.state.spec.HostAccessPolicy;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.SpecValidation;
import dev.mure.v1.ServiceSpec;
import java.util.List;
import java.util.stream.Stream;

/** Warns about effects of a spec that its author may not expect. */
final class SpecWarnings {

    private SpecWarnings() {}

    /** Returns the warnings, one line each. */
    static List<String> of(ClusterState state, ServiceSpec spec) {
        return Stream.of(SpecValidation.warnings(spec).stream(), HostAccessPolicy.warning(state, spec).stream(),
                DomainChecks.warning(state, spec).stream()).flatMap(warnings -> warnings).toList();
    }
}
