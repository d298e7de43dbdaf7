package dev.mure.compose;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.comments.CommentLine;
import org.snakeyaml.engine.v2.common.Anchor;
import org.snakeyaml.engine.v2.composer.Composer;
import org.snakeyaml.engine.v2.exceptions.Mark;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.ReaderException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;
import org.snakeyaml.engine.v2.nodes.Tag;
import org.snakeyaml.engine.v2.parser.ParserImpl;
import org.snakeyaml.engine.v2.scanner.StreamReader;

/**
 * Parses YAML into values, resolving aliases and merge keys. Error messages never quote the input, because it may
 * contain passwords.
 */
final class YamlReader {
    private static final Set<String> NULLS = Set.of("", "~", "null", "Null", "NULL");
    private static final Pattern NO_BREAK_SPACE = Pattern.compile("[ -]*+([\\w.-]++:)?\\xA0");

    private final ExpansionBudget budget;

    private YamlReader(ExpansionBudget budget) {
        this.budget = budget;
    }

    /** Returns the non-empty documents of a file. */
    static List<YamlValue> read(String file, String text, ExpansionBudget budget) {
        SourceLocation start = new SourceLocation(file, 1);
        // The default schema does not resolve merge keys, so a duplicate key can be distinguished from a merged one.
        LoadSettings settings = LoadSettings.builder()
                .setMaxAliasesForCollections(ExpansionBudget.MAX_VALUES)
                .setAllowNonScalarKeys(true)
                .setCodePointLimit(Integer.MAX_VALUE)
                // With a smaller buffer, a long line would be copied again on every refill.
                .setBufferSize(text.length() + 1)
                .build();
        List<YamlValue> documents = new ArrayList<>();
        try {
            new BoundedComposer(settings, text, start).forEachRemaining(
                    node -> documents.add(new YamlReader(budget).value(node, start.at(line(node.getStartMark())), 0)));
        } catch (MarkedYamlEngineException e) {
            throw pasted(start, text, line(e.getProblemMark())).orElseGet(() -> fault(start, e));
        } catch (ReaderException e) {
            int line = (int) text.substring(0, text.indexOf(e.getCodePoint()) + 1).lines().count();
            throw start.at(line)
                    .fault("YAML does not allow the character U+%04X: remove it".formatted(e.getCodePoint()));
        } catch (YamlEngineException | IllegalArgumentException e) {
            throw start.at(0).fault("not valid YAML: check its directives, anchors, tags and escapes");
        }
        return documents.stream().filter(YamlValue::isGiven).toList();
    }

    /** Looks for artifacts of copying from a web page, up to the line where parsing failed. */
    private static Optional<ComposeException> pasted(SourceLocation file, String text, int last) {
        List<String> lines = text.lines().limit(last).toList();
        for (int i = 0; i < lines.size(); i++) {
            if (lines.get(i).startsWith("```")) {
                return Optional.of(file.at(i + 1).fault("not valid YAML: remove the lines with ```"));
            }
            if (NO_BREAK_SPACE.matcher(lines.get(i)).lookingAt()) {
                return Optional.of(
                        file.at(i + 1).fault("not valid YAML: write a blank in place of the no-break space (U+00A0)"));
            }
        }
        return Optional.empty();
    }

    private static ComposeException fault(SourceLocation file, MarkedYamlEngineException e) {
        SourceLocation place = file.at(line(e.getProblemMark()));
        SourceLocation begin = e.getContextMark().isPresent() ? file.at(line(e.getContextMark())) : place;
        String problem = e.getContext() + ' ' + e.getProblem();
        if (problem.contains("TAB")) {
            return place.fault("not valid YAML: write blanks in place of the tab");
        } else if (problem.contains("alias")) {
            return place.fault(
                    "not valid YAML: no anchor above has the name after the *: correct it, or put the value in quotes");
        } else if (problem.contains("escape")) {
            return place.fault("not valid YAML: a backslash in double quotes: write two, or use single quotes");
        } else if (problem.contains("quoted scalar")) {
            return begin.fault("not valid YAML: close the quote");
        } else if (problem.contains("simple key")) {
            return begin.fault("not valid YAML: expected KEY: VALUE, with a blank after the colon");
        } else if (problem.contains("flow")) {
            return begin
                    .fault("not valid YAML: close the bracket, and put values with ${...} or commas in it in quotes");
        }
        return place.fault("not valid YAML at column " + (e.getProblemMark().map(Mark::getColumn).orElse(0) + 1)
                + ": check the indentation here and above, and put values with \": \" or a sign at their start in quotes");
    }

    private YamlValue value(Node node, SourceLocation place, int depth) {
        if (node.isRecursive()) {
            throw place.fault("has an alias of itself in it: remove the alias");
        }
        ExpansionBudget.checkDepth(place, depth);
        budget.spend(place, 1, node instanceof ScalarNode scalar ? scalar.getValue().length() : 0);
        YamlValue empty = new YamlValue(place, new YamlValue.Nothing(), merging(node.getTag(), place));
        if (empty.merging() == YamlValue.Merging.RESET) {
            return empty;
        }
        return switch (node) {
            case ScalarNode scalar when scalar.isPlain() ->
                    NULLS.contains(scalar.getValue()) ? empty : empty.asBare(scalar.getValue());
            case ScalarNode scalar -> empty.as(scalar.getValue());
            case SequenceNode list -> empty.as(list.getValue().stream()
                    .map(item -> value(item, place.at(line(item.getStartMark())), depth + 1)).toList());
            default -> empty.as(entries((MappingNode) node, place, depth + 1));
        };
    }

    private Map<String, YamlValue> entries(MappingNode mapping, SourceLocation place, int depth) {
        Map<String, YamlValue> entries = new LinkedHashMap<>();
        List<YamlValue> merged = new ArrayList<>();
        for (NodeTuple entry : mapping.getValue()) {
            int line = line(entry.getKeyNode().getStartMark());
            if (!(entry.getKeyNode() instanceof ScalarNode key)) {
                throw place.at(line).fault("a value that begins with {{ needs quotes around it");
            }
            budget.spend(place, 0, key.getValue().length());
            if (key.isPlain() && key.getValue().equals("<<")) {
                YamlValue others = value(entry.getValueNode(), place.at(line), depth);
                merged.addAll(others.isList() ? others.items() : List.of(others));
                continue;
            }
            YamlValue value = value(entry.getValueNode(), place.below(key.getValue(), line), depth);
            YamlValue first = entries.put(key.getValue(), value);
            if (first != null) {
                throw value.fault("stands in line " + first.place().line() + " already: keep one of the two");
            }
        }
        merged.forEach(other -> other.entries().forEach(entries::putIfAbsent));
        return entries;
    }

    private static YamlValue.Merging merging(Tag tag, SourceLocation place) {
        return switch (tag.getValue()) {
            case "!reset" -> YamlValue.Merging.RESET;
            case "!override" -> YamlValue.Merging.OVERRIDE;
            default -> {
                if (!Set.of(Tag.STR, Tag.INT, Tag.FLOAT, Tag.BOOL, Tag.NULL, Tag.SEQ, Tag.MAP, Tag.ENV_TAG)
                        .contains(tag)) {
                    throw place
                            .fault("unknown tag: use !reset or !override, or put a value that begins with ! in quotes");
                }
                yield YamlValue.Merging.USUAL;
            }
        };
    }

    private static int line(Optional<Mark> mark) {
        return mark.map(found -> found.getLine() + 1).orElse(0);
    }

    /** A composer with limits on nesting depth and node count; the library's composer has none. */
    private static final class BoundedComposer extends Composer {
        private final SourceLocation file;
        private int depth;
        private int nodes;

        BoundedComposer(LoadSettings settings, String text, SourceLocation file) {
            super(settings, new ParserImpl(settings, new StreamReader(settings, text)));
            this.file = file;
        }

        @Override
        protected Node composeScalarNode(Optional<Anchor> anchor, List<CommentLine> comments) {
            return bounded(() -> super.composeScalarNode(anchor, comments));
        }

        @Override
        protected SequenceNode composeSequenceNode(Optional<Anchor> anchor) {
            return bounded(() -> super.composeSequenceNode(anchor));
        }

        @Override
        protected Node composeMappingNode(Optional<Anchor> anchor) {
            return bounded(() -> super.composeMappingNode(anchor));
        }

        private <T> T bounded(Supplier<T> composing) {
            SourceLocation place = file.at(line(parser.peekEvent().getStartMark()));
            ExpansionBudget.checkDepth(place, depth++);
            // Keys are nodes too.
            if (++nodes > 2 * ExpansionBudget.MAX_VALUES) {
                throw ExpansionBudget.tooMuch(place);
            }
            T node = composing.get();
            depth--;
            return node;
        }
    }
}
