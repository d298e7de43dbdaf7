package dev.mure.compose;

import java.util.function.BinaryOperator;

/** The ways in which something may be written, and how two files that both have it are merged. */
@FunctionalInterface
interface ValueSyntax {
    /** Checks it and brings it into the one long form that all later steps see. */
    YamlValue read(YamlValue value, ReadContext source);

    /** Of two long forms. */
    default YamlValue merge(YamlValue earlier, YamlValue later) {
        return later;
    }

    /** The same form, merged in another way. */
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

    /** The same form, and short ones that a first step writes out. */
    default ValueSyntax after(ValueSyntax first) {
        ValueSyntax both = (value, source) -> source.isOpen(value) ? value : read(first.read(value, source), source);
        return both.merged((earlier, later) -> earlier.isText() || later.isText() ? later : merge(earlier, later));
    }
}
