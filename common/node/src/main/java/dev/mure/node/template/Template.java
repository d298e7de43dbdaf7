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
    private final List<TemplateNode> nodes;
    private final Set<String> customFunctions;
    /** An object with the fields that the data will have; null if they are unknown. */
    private final @Nullable TemplateObject shape;
    private final boolean expandsEscapes;
    private int position;
    /** Offset of the most recent action, for error messages. */
    private int lastActionStart;
    private int depth;
    /** Number of enclosing blocks that rebind the dot. */
    private int dotRebindings;
    private boolean trimsNext;
    /** The action that ended the most recent block: {@code else …} or {@code end}; empty at the end of the source. */
    private String terminator = "";

    private Template(String source, @Nullable TemplateObject shape, Set<String> customFunctions,
            boolean expandsEscapes) {
        this.source = source;
        this.shape = shape;
        this.customFunctions = customFunctions;
        this.expandsEscapes = expandsEscapes;
        this.nodes = parseAll();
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
        TemplateNode.writeAll(nodes, TemplateScope.of(data, functions), text);
        return text.toString();
    }

    private List<TemplateNode> parseAll() {
        try {
            List<TemplateNode> topLevel = parseBlock();
            if (!terminator.isEmpty()) {
                throw new IllegalArgumentException("'{{" + terminator + "}}' without an if, with or range before it");
            }
            return topLevel;
        } catch (IllegalArgumentException e) {
            long line = 1 + source.substring(0, lastActionStart).chars().filter(character -> character == '\n').count();
            throw new TemplateException(String.valueOf(e.getMessage()), line, e);
        }
    }

    private List<TemplateNode> parseBlock() {
        List<TemplateNode> block = new ArrayList<>();
        while (true) {
            int open = source.indexOf("{{", position);
            boolean trims = open >= 0 && source.startsWith("{{- ", open);
            addText(block, source.substring(position, open < 0 ? source.length() : open), trims);
            if (open < 0) {
                position = source.length();
                terminator = "";
                return block;
            }
            lastActionStart = open;
            int close = endOfAction(open + 2);
            String inner = source.substring(open + (trims ? 3 : 2), close);
            trimsNext = inner.endsWith(" -");
            inner = trimsNext ? inner.substring(0, inner.length() - 1) : inner;
            position = close + 2;
            ActionParser parser = new ActionParser(inner, customFunctions);
            if (parser.consume("else") || parser.consume("end")) {
                terminator = inner.strip();
                return block;
            }
            if (!inner.stripLeading().startsWith("/*")) {
                block.add(parseAction(parser));
                validateFields(parser);
            }
        }
    }

    private void addText(List<TemplateNode> block, String text, boolean trims) {
        String leftTrimmed = trimsNext ? text.stripLeading() : text;
        String trimmed = trims ? leftTrimmed.stripTrailing() : leftTrimmed;
        if (!trimmed.isEmpty()) {
            block.add(new TemplateNode.Text(
                    expandsEscapes ? trimmed.replace("\\t", "\t").replace("\\n", "\n") : trimmed));
        }
    }

    private void validateFields(ActionParser parser) {
        if (dotRebindings == 0 && shape != null) {
            parser.dotFieldPaths().forEach(shape::requireField);
        }
    }

    private TemplateNode parseAction(ActionParser action) {
        if (action.consume("if")) {
            return parseConditional("if", action);
        }
        if (action.consume("with")) {
            return parseConditional("with", action);
        }
        if (action.consume("range")) {
            return parseRange(action);
        }
        String variable = action.parseAssignmentTarget();
        if (variable.isEmpty()) {
            return new TemplateNode.Print(action.parseRemainder());
        }
        boolean declares = action.consume(":=");
        if (!declares && !action.consume("=")) {
            throw new IllegalArgumentException("after " + variable + " comes := or =");
        }
        return new TemplateNode.Assignment(variable, declares, action.parseRemainder());
    }

    private TemplateNode parseConditional(String keyword, ActionParser action) {
        String variable = parseDeclaration(action);
        Expression condition = action.parseRemainder();
        List<TemplateNode> thenBranch = keyword.equals("with") ? parseBodyWithNewDot(keyword) : parseBody(keyword);
        return new TemplateNode.Conditional(variable, condition, keyword.equals("with"), thenBranch,
                parseElse(keyword));
    }

    private TemplateNode parseRange(ActionParser action) {
        String first = action.parseAssignmentTarget();
        String second = action.consume(",") ? action.parseAssignmentTarget() : "";
        if (!first.isEmpty() && !action.consume(":=")) {
            throw new IllegalArgumentException("expected := after the variables of 'range'");
        }
        Expression collection = action.parseRemainder();
        List<TemplateNode> body = parseBodyWithNewDot("range");
        List<TemplateNode> elseBranch = parseElse("range");
        return second.isEmpty()
                ? new TemplateNode.Range("", first, collection, body, elseBranch)
                : new TemplateNode.Range(first, second, collection, body, elseBranch);
    }

    private static String parseDeclaration(ActionParser action) {
        String variable = action.parseAssignmentTarget();
        if (!variable.isEmpty() && !action.consume(":=")) {
            throw new IllegalArgumentException("after " + variable + " comes :=");
        }
        return variable;
    }

    private List<TemplateNode> parseBodyWithNewDot(String keyword) {
        dotRebindings++;
        List<TemplateNode> inner = parseBody(keyword);
        dotRebindings--;
        return inner;
    }

    private List<TemplateNode> parseBody(String keyword) {
        if (++depth > MAX_DEPTH) {
            throw new IllegalArgumentException("too many nested blocks");
        }
        List<TemplateNode> inner = parseBlock();
        depth--;
        if (terminator.isEmpty()) {
            throw new IllegalArgumentException("'" + keyword + "' without '{{end}}'");
        }
        return inner;
    }

    /** Parses the {@code else} branch up to the end of the block; empty if there is none. */
    private List<TemplateNode> parseElse(String keyword) {
        ActionParser end = new ActionParser(terminator, customFunctions);
        if (end.consume("end")) {
            end.expectEnd();
            return List.of();
        }
        end.consume("else");
        if (end.consume("if")) {
            depth++;
            TemplateNode next = parseConditional("if", end);
            depth--;
            validateFields(end);
            return List.of(next);
        }
        end.expectEnd();
        List<TemplateNode> elseBranch = parseBody(keyword);
        if (!terminator.equals("end")) {
            throw new IllegalArgumentException("'" + keyword + "' has more than one else");
        }
        return elseBranch;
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
