package dev.mure.spec.placement;

import dev.mure.v1.GenericResource;

/** Reads both forms of a generic resource uniformly: a named resource counts as one unit of its kind. */
public final class GenericResourceKind {

    private GenericResourceKind() {}

    public static String of(GenericResource resource) {
        return resource.hasNamedResourceSpec()
                ? resource.getNamedResourceSpec().getKind()
                : resource.getDiscreteResourceSpec().getKind();
    }

    public static long count(GenericResource resource) {
        return resource.hasNamedResourceSpec() ? 1 : resource.getDiscreteResourceSpec().getValue();
    }
}
