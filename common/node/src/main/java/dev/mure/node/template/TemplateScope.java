package dev.mure.node.template;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The context in which a part of a template is rendered: the dot, and the variables of this block and the enclosing
 * blocks.
 */
final class TemplateScope {
    private final @Nullable TemplateScope parent;
    private final @Nullable Object dot;
    private final Map<String, Function<List<String>, String>> functions;
    private final Map<String, @Nullable Object> variables = new HashMap<>();

    private TemplateScope(@Nullable TemplateScope parent, @Nullable Object dot,
            Map<String, Function<List<String>, String>> functions) {
        this.parent = parent;
        this.dot = dot;
        this.functions = functions;
    }

    /**
     * Returns the root scope, in which {@code $} is the data.
     *
     * @param functions custom functions, which override standard functions of the same name
     */
    static TemplateScope of(Object data, Map<String, Function<List<String>, String>> functions) {
        TemplateScope scope = new TemplateScope(null, data, functions);
        scope.declare("$", data);
        return scope;
    }

    /** Returns the scope of a nested block. */
    TemplateScope child(@Nullable Object childDot) {
        return new TemplateScope(this, childDot, functions);
    }

    @Nullable Object dot() {
        return dot;
    }

    @Nullable Object call(String function, List<@Nullable Object> arguments) {
        Function<List<String>, String> custom = functions.get(function);
        return custom == null
                ? TemplateFunctions.apply(function, arguments)
                : custom.apply(arguments.stream().map(TemplateValues::format).toList());
    }

    void declare(String variable, @Nullable Object value) {
        variables.put(variable, value);
    }

    void assign(String variable, @Nullable Object value) {
        declaringScope(variable).variables.put(variable, value);
    }

    @Nullable Object variable(String variable) {
        return declaringScope(variable).variables.get(variable);
    }

    private TemplateScope declaringScope(String variable) {
        for (TemplateScope scope = this; scope != null; scope = scope.parent) {
            if (scope.variables.containsKey(variable)) {
                return scope;
            }
        }
        throw new IllegalArgumentException("no variable " + variable);
    }
}
