package dev.mure.compose.yaml;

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
public final class YamlReader {
    private static final Set<String> NULLS = Set.of("", "~", "null", "Null", "NULL");
    private static final Pattern NO_BREAK_SPACE = Pattern.compile("[ -]*+([\\w.-]++:)?\\xA0");
    private static final Pattern MERGE_BESIDE_ENTRY = Pattern.compile("( *+)(?:<<:.*+\\n\\1- |- .*+\\n\\1<<:)");
    private static final String MERGED_LIST = "<< merges only lines of KEY: VALUE, not lists:"
            + " write the anchor and the entries beside << in that form, without dashes";

    private final ExpansionBudget budget;

    private YamlReader(ExpansionBudget budget) {
        this.budget = budget;
    }

    /** Returns the non-empty documents of a file. */
    public static List<YamlValue> read(String file, String text, ExpansionBudget budget) {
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
                    node -> documents
                            .add(new YamlReader(budget).toValue(node, start.atLine(line(node.getStartMark())), 0)));
        } catch (MarkedYamlEngineException e) {
            throw findPasteArtifact(start, text, line(e.getProblemMark()))
                    .or(() -> findMergeInList(start, text, line(e.getProblemMark())))
                    .orElseGet(() -> syntaxError(start, e));
        } catch (ReaderException e) {
            int line = (int) text.substring(0, text.indexOf(e.getCodePoint()) + 1).lines().count();
            throw start.atLine(line)
                    .error("YAML does not allow the character U+%04X: remove it".formatted(e.getCodePoint()));
        } catch (YamlEngineException | IllegalArgumentException e) {
            throw start.atLine(0).error("not valid YAML: check its directives, anchors, tags and escapes");
        }
        return documents.stream().filter(YamlValue::isPresent).toList();
    }

    /** Looks for artifacts of copying from a web page, up to the line where parsing failed. */
    private static Optional<ComposeException> findPasteArtifact(SourceLocation file, String text, int lastLine) {
        List<String> lines = text.lines().limit(lastLine).toList();
        for (int i = 0; i < lines.size(); i++) {
            if (lines.get(i).startsWith("```")) {
                return Optional.of(file.atLine(i + 1).error("not valid YAML: remove the lines with ```"));
            }
            if (NO_BREAK_SPACE.matcher(lines.get(i)).lookingAt()) {
                return Optional.of(
                        file.atLine(i + 1)
                                .error("not valid YAML: use a plain space instead of the no-break space (U+00A0)"));
            }
        }
        return Optional.empty();
    }

    /** Looks for a {@code <<} and a list entry as siblings, of which the later is in the line where parsing failed. */
    private static Optional<ComposeException> findMergeInList(SourceLocation file, String text, int lastLine) {
        List<String> lines = text.lines().limit(lastLine).filter(line -> !line.matches("\\s*(#.*)?")).toList();
        String pair = String.join("\n", lines.subList(Math.max(0, lines.size() - 2), lines.size()));
        return MERGE_BESIDE_ENTRY.matcher(pair).lookingAt()
                ? Optional.of(file.atLine(lastLine).error("not valid YAML: " + MERGED_LIST))
                : Optional.empty();
    }

    private static ComposeException syntaxError(SourceLocation file, MarkedYamlEngineException e) {
        SourceLocation location = file.atLine(line(e.getProblemMark()));
        SourceLocation contextLocation =
                e.getContextMark().isPresent() ? file.atLine(line(e.getContextMark())) : location;
        String problem = e.getContext() + ' ' + e.getProblem();
        if (problem.contains("TAB")) {
            return location.error("not valid YAML: use spaces instead of the tab");
        } else if (problem.contains("alias")) {
            return location.error(
                    "not valid YAML: no anchor above has the name after the *: correct it, or put the value in quotes");
        } else if (problem.contains("escape")) {
            return location.error("not valid YAML: a backslash in double quotes: write two, or use single quotes");
        } else if (problem.contains("quoted scalar")) {
            return contextLocation.error("not valid YAML: close the quote");
        } else if (problem.contains("simple key")) {
            return contextLocation.error("not valid YAML: expected KEY: VALUE, with a space after the colon");
        } else if (problem.contains("flow")) {
            return contextLocation
                    .error("not valid YAML: close the bracket, and put values with ${...} or commas in it in quotes");
        }
        return location.error("not valid YAML at column " + (e.getProblemMark().map(Mark::getColumn).orElse(0) + 1)
                + ": check the indentation here and above, and put values with \": \" or a leading special"
                + " character in quotes");
    }

    private YamlValue toValue(Node node, SourceLocation location, int depth) {
        if (node.isRecursive()) {
            throw location.error("contains an alias of itself: remove the alias");
        }
        ExpansionBudget.checkDepth(location, depth);
        budget.charge(location, 1, node instanceof ScalarNode scalar ? scalar.getValue().length() : 0);
        YamlValue empty = new YamlValue(location, new YamlValue.Null(), mergeMode(node.getTag(), location));
        if (empty.mergeMode() == YamlValue.MergeMode.RESET) {
            return empty;
        }
        return switch (node) {
            case ScalarNode scalar when scalar.isPlain() ->
                    NULLS.contains(scalar.getValue()) ? empty : empty.withUnquoted(scalar.getValue());
            case ScalarNode scalar -> empty.withContent(scalar.getValue());
            case SequenceNode list -> empty.withContent(list.getValue().stream()
                    .map(item -> toValue(item, location.atLine(line(item.getStartMark())), depth + 1)).toList());
            default -> empty.withContent(toEntries((MappingNode) node, location, depth + 1));
        };
    }

    private Map<String, YamlValue> toEntries(MappingNode mapping, SourceLocation location, int depth) {
        Map<String, YamlValue> entries = new LinkedHashMap<>();
        List<YamlValue> merged = new ArrayList<>();
        for (NodeTuple entry : mapping.getValue()) {
            int line = line(entry.getKeyNode().getStartMark());
            if (!(entry.getKeyNode() instanceof ScalarNode key)) {
                throw location.atLine(line).error("a value that begins with {{ needs quotes around it");
            }
            budget.charge(location, 0, key.getValue().length());
            if (key.isPlain() && key.getValue().equals("<<")) {
                YamlValue mergeSources = toValue(entry.getValueNode(), location.atLine(line), depth);
                for (YamlValue source : mergeSources.isList() ? mergeSources.items() : List.of(mergeSources)) {
                    if (source.isPresent() && !source.isMapping()) {
                        throw location.atLine(line).error(MERGED_LIST);
                    }
                    merged.add(source);
                }
                continue;
            }
            YamlValue value = toValue(entry.getValueNode(), location.child(key.getValue(), line), depth);
            YamlValue duplicate = entries.put(key.getValue(), value);
            if (duplicate != null) {
                throw value
                        .error("is already defined in line " + duplicate.location().line() + ": keep one of the two");
            }
        }
        merged.forEach(mergeSource -> mergeSource.entries().forEach(entries::putIfAbsent));
        return entries;
    }

    private static YamlValue.MergeMode mergeMode(Tag tag, SourceLocation location) {
        return switch (tag.getValue()) {
            case "!reset" -> YamlValue.MergeMode.RESET;
            case "!override" -> YamlValue.MergeMode.OVERRIDE;
            default -> {
                if (!Set.of(Tag.STR, Tag.INT, Tag.FLOAT, Tag.BOOL, Tag.NULL, Tag.SEQ, Tag.MAP, Tag.ENV_TAG)
                        .contains(tag)) {
                    throw location
                            .error("unknown tag: use !reset or !override, or put a value that begins with ! in quotes");
                }
                yield YamlValue.MergeMode.DEFAULT;
            }
        };
    }

    private static int line(Optional<Mark> mark) {
        return mark.map(position -> position.getLine() + 1).orElse(0);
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
            return withLimits(() -> super.composeScalarNode(anchor, comments));
        }

        @Override
        protected SequenceNode composeSequenceNode(Optional<Anchor> anchor) {
            return withLimits(() -> super.composeSequenceNode(anchor));
        }

        @Override
        protected Node composeMappingNode(Optional<Anchor> anchor) {
            return withLimits(() -> super.composeMappingNode(anchor));
        }

        private <T> T withLimits(Supplier<T> step) {
            SourceLocation location = file.atLine(line(parser.peekEvent().getStartMark()));
            ExpansionBudget.checkDepth(location, depth++);
            // Keys are nodes too.
            if (++nodes > 2 * ExpansionBudget.MAX_VALUES) {
                throw ExpansionBudget.limitExceeded(location);
            }
            T node = step.get();
            depth--;
            return node;
        }
    }
}
