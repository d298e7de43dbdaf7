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
    private final Set<String> moreFunctions;
    private final List<List<String>> fieldsOfDot = new ArrayList<>();
    private int at;
    private int depth;

    /**
     * @param customFunctions the names of functions that are specific to this template
     */
    ActionParser(String source, Set<String> moreFunctions) {
        this.source = source;
        this.moreFunctions = moreFunctions;
    }

    /** Consumes the token if it comes next. */
    boolean take(String word) {
        skipBlanks();
        int end = at + word.length();
        boolean comes = source.startsWith(word, at)
                && (end == source.length() || !isNamePart(source.charAt(end)) || !isNamePart(source.charAt(end - 1)));
        at = comes ? end : at;
        return comes;
    }

    /**
     * Consumes and returns the next variable if it is the target of an assignment; otherwise returns an empty string.
     */
    String assigned() {
        skipBlanks();
        int start = at;
        if (at < source.length() && source.charAt(at) == '$') {
            String name = variable();
            skipBlanks();
            if (source.startsWith(":=", at) || source.startsWith("=", at) || source.startsWith(",", at)) {
                return name;
            }
        }
        at = start;
        return "";
    }

    /** Parses the rest of the action as one pipeline; rejects an empty action. */
    Expression last() {
        Expression value = pipeline();
        end();
        return value;
    }

    /** Returns the field paths on the dot that have been parsed so far. */
    List<List<String>> fieldsOfDot() {
        return fieldsOfDot;
    }

    /** Rejects any remaining input. */
    void end() {
        skipBlanks();
        if (at < source.length()) {
            throw new IllegalArgumentException("unexpected '" + source.substring(at).strip() + "'");
        }
    }

    private Expression pipeline() {
        Expression value = command(null);
        while (take("|")) {
            value = command(value);
        }
        return value;
    }

    /**
     * Parses a function call with its arguments, or a single operand.
     *
     * @param piped the previous stage of the pipeline, passed as the last argument
     */
    private Expression command(@Nullable Expression piped) {
        skipBlanks();
        int start = at;
        if (isAtEnd()) {
            throw new IllegalArgumentException("an empty action");
        }
        String function = isLetter(source.charAt(at)) ? name() : "";
        if (function.isEmpty() || isConstant(function)) {
            at = start;
            Expression value = operand();
            String text = source.substring(start, at);
            skipBlanks();
            if (piped != null || !isAtEnd()) {
                throw new IllegalArgumentException("'" + text + "' is not a function");
            }
            return value;
        }
        TemplateFunctions.requireKnown(function, moreFunctions);
        List<Expression> arguments = new ArrayList<>();
        for (skipBlanks(); !isAtEnd(); skipBlanks()) {
            arguments.add(operand());
        }
        if (piped != null) {
            arguments.add(piped);
        }
        return new Expression.Call(function, List.copyOf(arguments));
    }

    private Expression operand() {
        char first = source.charAt(at);
        if (first == '(') {
            at++;
            if (++depth > MAX_DEPTH) {
                throw new IllegalArgumentException("too many parentheses in each other");
            }
            Expression inner = pipeline();
            depth--;
            if (!take(")")) {
                throw new IllegalArgumentException("'(' without ')'");
            }
            return fields(at, inner);
        }
        if (first == '.') {
            char next = at + 1 < source.length() ? source.charAt(at + 1) : ' ';
            return isNamePart(next) || next == '.' ? fields(at, new Expression.Dot()) : dot();
        }
        if (first == '$') {
            int start = at;
            return fields(start, new Expression.Variable(variable()));
        }
        return first == '"' || first == '`' ? new Expression.Literal(text(first)) : constant();
    }

    private Expression dot() {
        at++;
        return new Expression.Dot();
    }

    /** Parses the chain of field accesses that follows a value. */
    private Expression fields(int start, Expression of) {
        Expression value = of;
        List<String> names = new ArrayList<>();
        while (at < source.length() && source.charAt(at) == '.') {
            at++;
            String name = name();
            if (name.isEmpty()) {
                throw new IllegalArgumentException("'" + word(start) + "' is not a field");
            }
            names.add(name);
            value = new Expression.Field(value, name);
        }
        if (of instanceof Expression.Dot) {
            fieldsOfDot.add(names);
        }
        return value;
    }

    private String variable() {
        at++;
        return "$" + name();
    }

    private String text(char quote) {
        StringBuilder text = new StringBuilder();
        for (at++; at < source.length() && source.charAt(at) != quote; at++) {
            char character = source.charAt(at);
            if (character == '\\' && quote == '"' && at + 1 < source.length()) {
                character = switch (source.charAt(++at)) {
                    case 'n' -> '\n';
                    case 't' -> '\t';
                    default -> source.charAt(at);
                };
            }
            text.append(character);
        }
        at++;
        return text.toString();
    }

    private Expression constant() {
        int start = at;
        String word = word(start);
        at += word.length();
        if (isConstant(word)) {
            return new Expression.Literal(word.equals("nil") ? null : Boolean.valueOf(word));
        }
        try {
            if (word.indexOf('e') >= 0 || word.indexOf('E') >= 0) {
                throw new NumberFormatException("an exponent could make it endless");
            }
            BigDecimal number = new BigDecimal(word);
            return new Expression.Literal(word.indexOf('.') < 0 ? (Object) number.longValueExact() : number);
        } catch (ArithmeticException | NumberFormatException e) {
            throw new IllegalArgumentException("'" + word + "' is neither a field (.Name) nor a string nor a number",
                    e);
        }
    }

    private static boolean isConstant(String word) {
        return word.equals("true") || word.equals("false") || word.equals("nil");
    }

    /** Returns the text up to the next whitespace, pipe or closing parenthesis. */
    private String word(int start) {
        int end = start;
        while (end < source.length() && !Character.isWhitespace(source.charAt(end)) && source.charAt(end) != '|'
                && source.charAt(end) != ')') {
            end++;
        }
        return source.substring(start, end);
    }

    private String name() {
        int start = at;
        while (at < source.length() && isNamePart(source.charAt(at))) {
            at++;
        }
        return source.substring(start, at);
    }

    private boolean isAtEnd() {
        return at == source.length() || source.charAt(at) == '|' || source.charAt(at) == ')';
    }

    private void skipBlanks() {
        while (at < source.length() && Character.isWhitespace(source.charAt(at))) {
            at++;
        }
    }

    private static boolean isLetter(char character) {
        return Character.isLetter(character) || character == '_';
    }

    private static boolean isNamePart(char character) {
        return isLetter(character) || Character.isDigit(character);
    }
}
