package dev.mure.compose;

import java.util.function.BinaryOperator;

/** The ways in which something may be written, and how two files that both have it are merged. */
@FunctionalInterface
interface Form {
    /** Checks it and brings it into the one long form that all later steps see. */
    Value read(Value value, Source source);

    /** Of two long forms. */
    default Value merge(Value earlier, Value later) {
        return later;
    }

    /** The same form, merged in another way. */
    default Form merged(BinaryOperator<Value> merging) {
        Form form = this;
        return new Form() {
            @Override
            public Value read(Value value, Source source) {
                return form.read(value, source);
            }

            @Override
            public Value merge(Value earlier, Value later) {
                return merging.apply(earlier, later);
            }
        };
    }

    /** The same form, and short ones that a first step writes out. */
    default Form after(Form first) {
        Form both = (value, source) -> source.isOpen(value) ? value : read(first.read(value, source), source);
        return both.merged((earlier, later) -> earlier.isText() || later.isText() ? later : merge(earlier, later));
    }
}
