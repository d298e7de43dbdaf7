package dev.mure.node.template;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Implements Go's templates: fields, variables, {@code if}, {@code with}, {@code range}, pipelines, and the functions
 * in {@link TemplateFunctions}.
 */
public final class Template {
    private static final int MAX_DEPTH = 100;

    private final String source;
    private final List<TemplateNode> parts;
    private final Set<String> moreFunctions;
    /** An object with the fields that the data will have; null if they are unknown. */
    private final @Nullable TemplateObject shape;
    private final boolean escapes;
    private int at;
    /** Offset of the most recent action, for error messages. */
    private int lastAction;
    private int depth;
    /** Number of enclosing blocks that rebind the dot. */
    private int otherDots;
    private boolean trimsNext;
    /** The action that ended the most recent block: {@code else …} or {@code end}; empty at the end of the source. */
    private String terminator = "";

    private Template(String source, @Nullable TemplateObject shape, Set<String> moreFunctions, boolean escapes) {
        this.source = source;
        this.shape = shape;
        this.moreFunctions = moreFunctions;
        this.escapes = escapes;
        this.parts = parts();
    }

    /**
     * Parses a template passed to {@code --format}. As in Docker, {@code \t} and {@code \n} are replaced by a tab and a
     * newline.
     *
     * @throws TemplateException with a one-line message if the template is invalid
     */
    public static Template parse(String source) {
        return new Template(source, null, Set.of(), true);
    }

    /**
     * Parses a {@code --format} template and validates its field references.
     *
     * @param shape any object with the same fields as the data
     */
    public static Template parse(String source, TemplateObject shape) {
        return new Template(source, shape, Set.of(), true);
    }

    /**
     * Parses a template for a whole text, in which backslashes are literal.
     *
     * @param shape any object with the same fields as the data
     * @param functions the names of the functions available in addition to the standard ones
     * @throws TemplateException with a one-line message if the template is invalid
     */
    static Template parseText(String source, TemplateObject shape, Set<String> functions) {
        return new Template(source, shape, functions, false);
    }

    /**
     * Renders the template.
     *
     * @throws IllegalArgumentException with a one-line message if the template does not match the data, for example
     *     because a field does not exist
     */
    public String render(Object data) {
        return render(data, Map.of());
    }

    String render(Object data, Map<String, Function<List<String>, String>> functions) {
        StringBuilder text = new StringBuilder();
        TemplateNode.writeAll(parts, TemplateScope.of(data, functions), text);
        return text.toString();
    }

    private List<TemplateNode> parts() {
        try {
            List<TemplateNode> whole = block();
            if (!terminator.isEmpty()) {
                throw new IllegalArgumentException("'{{" + terminator + "}}' without an if, with or range before it");
            }
            return whole;
        } catch (IllegalArgumentException e) {
            long line = 1 + source.substring(0, lastAction).chars().filter(character -> character == '\n').count();
            throw new TemplateException(String.valueOf(e.getMessage()), line, e);
        }
    }

    private List<TemplateNode> block() {
        List<TemplateNode> block = new ArrayList<>();
        while (true) {
            int open = source.indexOf("{{", at);
            boolean trims = open >= 0 && source.startsWith("{{- ", open);
            addText(block, source.substring(at, open < 0 ? source.length() : open), trims);
            if (open < 0) {
                at = source.length();
                terminator = "";
                return block;
            }
            lastAction = open;
            int close = endOfAction(open + 2);
            String inner = source.substring(open + (trims ? 3 : 2), close);
            trimsNext = inner.endsWith(" -");
            inner = trimsNext ? inner.substring(0, inner.length() - 1) : inner;
            at = close + 2;
            ActionParser reader = new ActionParser(inner, moreFunctions);
            if (reader.take("else") || reader.take("end")) {
                terminator = inner.strip();
                return block;
            }
            if (!inner.stripLeading().startsWith("/*")) {
                block.add(part(reader));
                note(reader);
            }
        }
    }

    private void addText(List<TemplateNode> block, String text, boolean trims) {
        String left = trimsNext ? text.stripLeading() : text;
        String both = trims ? left.stripTrailing() : left;
        if (!both.isEmpty()) {
            block.add(new TemplateNode.Text(escapes ? both.replace("\\t", "\t").replace("\\n", "\n") : both));
        }
    }

    private void note(ActionParser read) {
        if (otherDots == 0 && shape != null) {
            read.fieldsOfDot().forEach(shape::require);
        }
    }

    private TemplateNode part(ActionParser action) {
        if (action.take("if")) {
            return choice("if", action);
        }
        if (action.take("with")) {
            return choice("with", action);
        }
        if (action.take("range")) {
            return range(action);
        }
        String variable = action.assigned();
        if (variable.isEmpty()) {
            return new TemplateNode.Print(action.last());
        }
        boolean declares = action.take(":=");
        if (!declares && !action.take("=")) {
            throw new IllegalArgumentException("after " + variable + " comes := or =");
        }
        return new TemplateNode.Assignment(variable, declares, action.last());
    }

    private TemplateNode choice(String keyword, ActionParser action) {
        String variable = variable(action);
        Expression condition = action.last();
        List<TemplateNode> then = keyword.equals("with") ? innerWithOtherDot(keyword) : inner(keyword);
        return new TemplateNode.Choice(variable, condition, keyword.equals("with"), then, otherwise(keyword));
    }

    private TemplateNode range(ActionParser action) {
        String first = action.assigned();
        String second = action.take(",") ? action.assigned() : "";
        if (!first.isEmpty() && !action.take(":=")) {
            throw new IllegalArgumentException("after the variables of 'range' comes :=");
        }
        Expression all = action.last();
        List<TemplateNode> each = innerWithOtherDot("range");
        List<TemplateNode> otherwise = otherwise("range");
        return second.isEmpty()
                ? new TemplateNode.Range("", first, all, each, otherwise)
                : new TemplateNode.Range(first, second, all, each, otherwise);
    }

    private static String variable(ActionParser action) {
        String variable = action.assigned();
        if (!variable.isEmpty() && !action.take(":=")) {
            throw new IllegalArgumentException("after " + variable + " comes :=");
        }
        return variable;
    }

    private List<TemplateNode> innerWithOtherDot(String keyword) {
        otherDots++;
        List<TemplateNode> inner = inner(keyword);
        otherDots--;
        return inner;
    }

    private List<TemplateNode> inner(String keyword) {
        if (++depth > MAX_DEPTH) {
            throw new IllegalArgumentException("too many blocks in each other");
        }
        List<TemplateNode> inner = block();
        depth--;
        if (terminator.isEmpty()) {
            throw new IllegalArgumentException("'" + keyword + "' without '{{end}}'");
        }
        return inner;
    }

    /** Parses the {@code else} branch up to the end of the block; empty if there is none. */
    private List<TemplateNode> otherwise(String keyword) {
        ActionParser end = new ActionParser(terminator, moreFunctions);
        if (end.take("end")) {
            end.end();
            return List.of();
        }
        end.take("else");
        if (end.take("if")) {
            depth++;
            TemplateNode next = choice("if", end);
            depth--;
            note(end);
            return List.of(next);
        }
        end.end();
        List<TemplateNode> otherwise = inner(keyword);
        if (!terminator.equals("end")) {
            throw new IllegalArgumentException("'" + keyword + "' has more than one else");
        }
        return otherwise;
    }

    private int endOfAction(int from) {
        int start = from;
        while (start < source.length() && Character.isWhitespace(source.charAt(start))) {
            start++;
        }
        if (source.startsWith("/*", start)) {
            int end = source.indexOf("*/", start);
            start = end < 0 ? source.length() : end;
        }
        char quote = 0;
        for (int i = start; i < source.length(); i++) {
            char character = source.charAt(i);
            if (quote != 0) {
                i += character == '\\' && quote == '"' ? 1 : 0;
                quote = character == quote ? 0 : quote;
            } else if (character == '"' || character == '`') {
                quote = character;
            } else if (source.startsWith("}}", i)) {
                return i;
            }
        }
        throw new IllegalArgumentException("'{{' without '}}'");
    }
}
