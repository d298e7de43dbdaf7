package dev.mure.compose;

import java.util.function.BinaryOperator;

/** Defines the accepted forms of a value, and how its values from two files are merged. */
@FunctionalInterface
interface ValueSyntax {
    /** Validates the value and normalizes it to the long form that all later steps use. */
    YamlValue read(YamlValue value, ReadContext source);

    /** Merges two long-form values. By default, the later value wins. */
    default YamlValue merge(YamlValue earlier, YamlValue later) {
        return later;
    }

    /** Returns this syntax with a different merge function. */
    default ValueSyntax merged(BinaryOperator<YamlValue> merging) {
        ValueSyntax form = this;
        return new ValueSyntax() {
            @Override
            public YamlValue read(YamlValue value, ReadContext source) {
                return form.read(value, source);
            }

            @Override
            public YamlValue merge(YamlValue earlier, YamlValue later) {
                return merging.apply(earlier, later);
            }
        };
    }

    /** Returns a syntax that first applies the preprocessor, which expands short forms, and then this syntax. */
    default ValueSyntax after(ValueSyntax first) {
        ValueSyntax both = (value, source) -> source.isOpen(value) ? value : read(first.read(value, source), source);
        return both.merged((earlier, later) -> earlier.isText() || later.isText() ? later : merge(earlier, later));
    }
}
