package dev.mure.node.template;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Parses a template action: the text between <code>{{</code> and <code>}}</code>. */
final class ActionParser {
    private static final int MAX_DEPTH = 100;

    private final String source;
    private final Set<String> customFunctions;
    private final List<List<String>> dotFieldPaths = new ArrayList<>();
    private int position;
    private int depth;

    /**
     * @param customFunctions the names of functions that are specific to this template
     */
    ActionParser(String source, Set<String> customFunctions) {
        this.source = source;
        this.customFunctions = customFunctions;
    }

    /** Consumes the token if it comes next. */
    boolean consume(String token) {
        skipWhitespace();
        int end = position + token.length();
        boolean matches = source.startsWith(token, position)
                && (end == source.length() || !isNamePart(source.charAt(end)) || !isNamePart(source.charAt(end - 1)));
        position = matches ? end : position;
        return matches;
    }

    /**
     * Consumes and returns the next variable if it is the target of an assignment; otherwise returns an empty string.
     */
    String parseAssignmentTarget() {
        skipWhitespace();
        int start = position;
        if (position < source.length() && source.charAt(position) == '$') {
            String name = parseVariable();
            skipWhitespace();
            if (source.startsWith(":=", position) || source.startsWith("=", position)
                    || source.startsWith(",", position)) {
                return name;
            }
        }
        position = start;
        return "";
    }

    /** Parses the rest of the action as one pipeline; rejects an empty action. */
    Expression parseRemainder() {
        Expression value = parsePipeline();
        expectEnd();
        return value;
    }

    /** Returns the field paths on the dot that have been parsed so far. */
    List<List<String>> dotFieldPaths() {
        return dotFieldPaths;
    }

    /** Rejects any remaining input. */
    void expectEnd() {
        skipWhitespace();
        if (position < source.length()) {
            throw new IllegalArgumentException("unexpected '" + source.substring(position).strip() + "'");
        }
    }

    private Expression parsePipeline() {
        Expression value = parseCommand(null);
        while (consume("|")) {
            value = parseCommand(value);
        }
        return value;
    }

    /**
     * Parses a function call with its arguments, or a single operand.
     *
     * @param piped the previous stage of the pipeline, passed as the last argument
     */
    private Expression parseCommand(@Nullable Expression piped) {
        skipWhitespace();
        int start = position;
        if (isAtEnd()) {
            throw new IllegalArgumentException("an empty action");
        }
        String function = isLetter(source.charAt(position)) ? parseName() : "";
        if (function.isEmpty() || isConstant(function)) {
            position = start;
            Expression value = parseOperand();
            String text = source.substring(start, position);
            skipWhitespace();
            if (piped != null || !isAtEnd()) {
                throw new IllegalArgumentException("'" + text + "' is not a function");
            }
            return value;
        }
        TemplateFunctions.requireKnown(function, customFunctions);
        List<Expression> arguments = new ArrayList<>();
        for (skipWhitespace(); !isAtEnd(); skipWhitespace()) {
            arguments.add(parseOperand());
        }
        if (piped != null) {
            arguments.add(piped);
        }
        return new Expression.Call(function, List.copyOf(arguments));
    }

    private Expression parseOperand() {
        char first = source.charAt(position);
        if (first == '(') {
            position++;
            if (++depth > MAX_DEPTH) {
                throw new IllegalArgumentException("too many nested parentheses");
            }
            Expression inner = parsePipeline();
            depth--;
            if (!consume(")")) {
                throw new IllegalArgumentException("'(' without ')'");
            }
            return parseFields(position, inner);
        }
        if (first == '.') {
            char next = position + 1 < source.length() ? source.charAt(position + 1) : ' ';
            return isNamePart(next) || next == '.' ? parseFields(position, new Expression.Dot()) : parseDot();
        }
        if (first == '$') {
            int start = position;
            return parseFields(start, new Expression.Variable(parseVariable()));
        }
        return first == '"' || first == '`' ? new Expression.Literal(parseString(first)) : parseConstant();
    }

    private Expression parseDot() {
        position++;
        return new Expression.Dot();
    }

    /** Parses the chain of field accesses that follows a value. */
    private Expression parseFields(int start, Expression target) {
        Expression value = target;
        List<String> names = new ArrayList<>();
        while (position < source.length() && source.charAt(position) == '.') {
            position++;
            String name = parseName();
            if (name.isEmpty()) {
                throw new IllegalArgumentException("'" + tokenAt(start) + "' is not a field");
            }
            names.add(name);
            value = new Expression.Field(value, name);
        }
        if (target instanceof Expression.Dot) {
            dotFieldPaths.add(names);
        }
        return value;
    }

    private String parseVariable() {
        position++;
        return "$" + parseName();
    }

    private String parseString(char quote) {
        StringBuilder text = new StringBuilder();
        for (position++; position < source.length() && source.charAt(position) != quote; position++) {
            char character = source.charAt(position);
            if (character == '\\' && quote == '"' && position + 1 < source.length()) {
                character = switch (source.charAt(++position)) {
                    case 'n' -> '\n';
                    case 't' -> '\t';
                    default -> source.charAt(position);
                };
            }
            text.append(character);
        }
        position++;
        return text.toString();
    }

    private Expression parseConstant() {
        int start = position;
        String token = tokenAt(start);
        position += token.length();
        if (isConstant(token)) {
            return new Expression.Literal(token.equals("nil") ? null : Boolean.valueOf(token));
        }
        try {
            if (token.indexOf('e') >= 0 || token.indexOf('E') >= 0) {
                throw new NumberFormatException("an exponent could make the number arbitrarily long");
            }
            BigDecimal number = new BigDecimal(token);
            return new Expression.Literal(token.indexOf('.') < 0 ? (Object) number.longValueExact() : number);
        } catch (ArithmeticException | NumberFormatException e) {
            throw new IllegalArgumentException("'" + token + "' is neither a field (.Name) nor a string nor a number",
                    e);
        }
    }

    private static boolean isConstant(String token) {
        return token.equals("true") || token.equals("false") || token.equals("nil");
    }

    /** Returns the text up to the next whitespace, pipe or closing parenthesis. */
    private String tokenAt(int start) {
        int end = start;
        while (end < source.length() && !Character.isWhitespace(source.charAt(end)) && source.charAt(end) != '|'
                && source.charAt(end) != ')') {
            end++;
        }
        return source.substring(start, end);
    }

    private String parseName() {
        int start = position;
        while (position < source.length() && isNamePart(source.charAt(position))) {
            position++;
        }
        return source.substring(start, position);
    }

    private boolean isAtEnd() {
        return position == source.length() || source.charAt(position) == '|' || source.charAt(position) == ')';
    }

    private void skipWhitespace() {
        while (position < source.length() && Character.isWhitespace(source.charAt(position))) {
            position++;
        }
    }

    private static boolean isLetter(char character) {
        return Character.isLetter(character) || character == '_';
    }

    private static boolean isNamePart(char character) {
        return isLetter(character) || Character.isDigit(character);
    }
}
