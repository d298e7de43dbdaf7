package dev.mure.node.template;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** An expression in a template action. */
interface Expression {

    @Nullable Object evaluate(TemplateScope scope);

    record Literal(@Nullable Object constant) implements Expression {
        @Override
        public @Nullable Object evaluate(TemplateScope scope) {
            return constant;
        }
    }

    record Dot() implements Expression {
        @Override
        public @Nullable Object evaluate(TemplateScope scope) {
            return scope.dot();
        }
    }

    record Variable(String name) implements Expression {
        @Override
        public @Nullable Object evaluate(TemplateScope scope) {
            return scope.variable(name);
        }
    }

    /** A field access. An object must declare the field, whereas a missing map key yields no value. */
    record Field(Expression target, String name) implements Expression {
        @Override
        public @Nullable Object evaluate(TemplateScope scope) {
            Object owner = target.evaluate(scope);
            if (owner instanceof TemplateObject document) {
                return document.get(name);
            }
            if (owner == null) {
                return null;
            }
            if (owner instanceof Map<?, ?> map) {
                return map.get(name);
            }
            throw new IllegalArgumentException("no field ." + name + " in \"" + TemplateValues.format(owner) + "\"");
        }
    }

    record Call(String function, List<Expression> arguments) implements Expression {
        @Override
        public @Nullable Object evaluate(TemplateScope scope) {
            boolean isOr = function.equals("or");
            boolean shortCircuits = isOr || function.equals("and");
            List<@Nullable Object> values = new ArrayList<>();
            for (Expression argument : arguments) {
                Object value = argument.evaluate(scope);
                values.add(value);
                if (shortCircuits && TemplateValues.isTrue(value) == isOr) {
                    return value;
                }
            }
            return scope.call(function, values);
        }
    }
}
