package dev.mure.manager.operations.service;

import dev.mure.spec.SpecValidation;
import dev.mure.v1.ServiceSpec;
import java.util.List;

/** Warns about effects of a spec that its author may not expect. */
final class SpecWarnings {

    private SpecWarnings() {}

    /** Returns the warnings, one line each. */
    static List<String> of(ServiceSpec spec) {
        return SpecValidation.warnings(spec);
    }
}
