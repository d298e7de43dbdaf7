package dev.mure.manager.api.control.service;

import dev.mure.spec.SpecValidation;
import dev.mure.v1.ServiceSpec;
import java.util.List;

/** What a spec means that its author may not expect. */
final class SpecWarnings {

    private SpecWarnings() {}

    /** One line each. */
    static List<String> of(ServiceSpec spec) {
        return SpecValidation.warnings(spec);
    }
}
