package dev.mure.node.template;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A node of a parsed template. */
interface TemplateNode {

    void write(TemplateScope scope, StringBuilder out);

    /** Writes the nodes in order. */
    static void writeAll(List<TemplateNode> parts, TemplateScope scope, StringBuilder out) {
        for (TemplateNode part : parts) {
            part.write(scope, out);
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
            out.append(TemplateValues.show(value.value(scope)));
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
                scope.declare(variable, value.value(scope));
            } else {
                scope.assign(variable, value.value(scope));
            }
        }
    }

    /**
     * {@code if} or {@code with}.
     *
     * @param variable the variable that receives the value; empty for none
     * @param rebindsDot true if the value becomes the dot inside the block, as in {@code with}
     */
    record Choice(String variable, Expression condition, boolean movesDot, List<TemplateNode> then, List<TemplateNode> otherwise)
            implements
                TemplateNode {
        @Override
        public void write(TemplateScope scope, StringBuilder out) {
            Object value = condition.value(scope);
            boolean isTrue = TemplateValues.isTrue(value);
            TemplateScope inner = scope.inner(isTrue && movesDot ? value : scope.dot());
            if (!variable.isEmpty()) {
                inner.declare(variable, value);
            }
            writeAll(isTrue ? then : otherwise, inner, out);
        }
    }

    /**
     * {@code range}.
     *
     * @param key the variable that receives the index or key; empty for none
     * @param element the variable that receives the element; empty for none
     */
    record Range(String key, String element, Expression all, List<TemplateNode> each, List<TemplateNode> otherwise) implements TemplateNode {
        @Override
        public void write(TemplateScope scope, StringBuilder out) {
            Object value = all.value(scope);
            if (!TemplateValues.isTrue(value)) {
                writeAll(otherwise, scope.inner(scope.dot()), out);
            } else if (value instanceof List<?> list) {
                long at = 0;
                for (Object one : list) {
                    write(scope, at++, one, out);
                }
            } else if (value instanceof Map<?, ?> map) {
                for (Map.Entry<?, ?> one : map.entrySet()) {
                    write(scope, one.getKey(), one.getValue(), out);
                }
            } else {
                throw new IllegalArgumentException("'range' can't go over " + TemplateValues.show(value));
            }
        }

        private void write(TemplateScope scope, Object position, @Nullable Object one, StringBuilder out) {
            TemplateScope inner = scope.inner(one);
            if (!key.isEmpty()) {
                inner.declare(key, position);
            }
            if (!element.isEmpty()) {
                inner.declare(element, one);
            }
            writeAll(each, inner, out);
        }
    }
}
