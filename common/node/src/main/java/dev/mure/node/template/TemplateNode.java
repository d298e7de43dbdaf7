package dev.mure.node.template;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A node of a parsed template. */
interface TemplateNode {

    void write(TemplateScope scope, StringBuilder out);

    /** Writes the nodes in order. */
    static void writeAll(List<TemplateNode> nodes, TemplateScope scope, StringBuilder out) {
        for (TemplateNode node : nodes) {
            node.write(scope, out);
        }
    }

    record Text(String text) implements TemplateNode {
        @Override
        public void write(TemplateScope scope, StringBuilder out) {
            out.append(text);
        }
    }

    record Print(Expression value) implements TemplateNode {
        @Override
        public void write(TemplateScope scope, StringBuilder out) {
            out.append(TemplateValues.format(value.evaluate(scope)));
        }
    }

    /**
     * {@code $x := …} or {@code $x = …}.
     *
     * @param declares true if the variable is newly declared
     */
    record Assignment(String variable, boolean declares, Expression value) implements TemplateNode {
        @Override
        public void write(TemplateScope scope, StringBuilder out) {
            if (declares) {
                scope.declare(variable, value.evaluate(scope));
            } else {
                scope.assign(variable, value.evaluate(scope));
            }
        }
    }

    /**
     * {@code if} or {@code with}.
     *
     * @param variable the variable that receives the value; empty for none
     * @param rebindsDot true if the value becomes the dot inside the block, as in {@code with}
     */
    record Conditional(String variable, Expression condition, boolean rebindsDot, List<TemplateNode> thenBranch,
            List<TemplateNode> elseBranch)
            implements
                TemplateNode {
        @Override
        public void write(TemplateScope scope, StringBuilder out) {
            Object value = condition.evaluate(scope);
            boolean isTrue = TemplateValues.isTrue(value);
            TemplateScope inner = scope.child(isTrue && rebindsDot ? value : scope.dot());
            if (!variable.isEmpty()) {
                inner.declare(variable, value);
            }
            writeAll(isTrue ? thenBranch : elseBranch, inner, out);
        }
    }

    /**
     * {@code range}.
     *
     * @param key the variable that receives the index or key; empty for none
     * @param element the variable that receives the element; empty for none
     */
    record Range(String key, String element, Expression collection, List<TemplateNode> body,
            List<TemplateNode> elseBranch) implements TemplateNode {
        @Override
        public void write(TemplateScope scope, StringBuilder out) {
            Object value = collection.evaluate(scope);
            if (!TemplateValues.isTrue(value)) {
                writeAll(elseBranch, scope.child(scope.dot()), out);
            } else if (value instanceof List<?> list) {
                long index = 0;
                for (Object item : list) {
                    write(scope, index++, item, out);
                }
            } else if (value instanceof Map<?, ?> map) {
                for (Map.Entry<?, ?> item : map.entrySet()) {
                    write(scope, item.getKey(), item.getValue(), out);
                }
            } else {
                throw new IllegalArgumentException("'range' can't iterate over " + TemplateValues.format(value));
            }
        }

        private void write(TemplateScope scope, Object position, @Nullable Object item, StringBuilder out) {
            TemplateScope inner = scope.child(item);
            if (!key.isEmpty()) {
                inner.declare(key, position);
            }
            if (!element.isEmpty()) {
                inner.declare(element, item);
            }
            writeAll(body, inner, out);
        }
    }
}
