package dev.mure.compose;

import dev.mure.compose.yaml.YamlValue;
import java.util.function.BinaryOperator;

/** Defines the accepted forms of a value, and how its values from two files are merged. */
@FunctionalInterface
interface ValueSyntax {
    /** Validates the value and normalizes it to the long form that all later steps use. */
    YamlValue read(YamlValue value, ReadContext context);

    /** Merges two long-form values. By default, the later value wins. */
    default YamlValue merge(YamlValue earlier, YamlValue later) {
        return later;
    }

    /** Returns this syntax with a different merge function. */
    default ValueSyntax withMerge(BinaryOperator<YamlValue> mergeFunction) {
        ValueSyntax delegate = this;
        return new ValueSyntax() {
            @Override
            public YamlValue read(YamlValue value, ReadContext context) {
                return delegate.read(value, context);
            }

            @Override
            public YamlValue merge(YamlValue earlier, YamlValue later) {
                return mergeFunction.apply(earlier, later);
            }
        };
    }

    /** Returns a syntax that first applies the preprocessor, which expands short forms, and then this syntax. */
    default ValueSyntax withPreprocessor(ValueSyntax preprocessor) {
        ValueSyntax combined = (value,
                context) -> context.isUnresolved(value) ? value : read(preprocessor.read(value, context), context);
        return combined
                .withMerge((earlier, later) -> earlier.isScalar() || later.isScalar() ? later : merge(earlier, later));
    }
}
