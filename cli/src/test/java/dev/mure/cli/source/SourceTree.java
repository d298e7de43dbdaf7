package dev.mure.cli.source;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toSet;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Reads the Java code, the web UI and the schema of all modules, and finds violations of the rules that they share. */
final class SourceTree {

    /** Paraphrases for which the field has a standard term. */
    private static final Pattern RETIRED_WORD = Pattern.compile("(door|patience|mend|mended|deed|duty|duties|anew"
            + "|folder|hindrance|obstacle|trouble|spoilt|signpost|lookout|agenda|belonging|setback|steering)s?");

    /** These have a proper meaning elsewhere, for example in DNS, but not in the schema. */
    private static final Pattern RETIRED_SCHEMA_WORD =
            Pattern.compile("(question|answer|answerer|standing|passage|condemn|spare|began)s?");
    private static final Pattern RETIRED_PHRASE = Pattern.compile("(?<![$\\w])(" + RETIRED_WORD
            + "|(is|are|not) good|(is|are) over|no other one|way back)\\b", Pattern.CASE_INSENSITIVE);
    private static final Pattern SOURCE_FILE = Pattern.compile("(.*/)?src/.*\\.(java|proto|js|mjs|css|html)");
    private static final Pattern WORD = Pattern.compile("[A-Z]+(?![a-z])|[A-Z]?[a-z]+");
    private static final Pattern NAME = Pattern.compile("\\w+");
    private static final Pattern GENERATED_ACCESSOR =
            Pattern.compile("(?:get|set|has|clear|addAll|add)(\\w+?)(?:List|Count|Builder|Bytes)?");

    /** Imports and case labels repeat a name that is checked at its declaration, unless it is generated. */
    private static final String REFERENCE = "import [^;]*+;|case [A-Z_]++\\b";
    private static final String COMMENT = "//[^\\n]*+|/\\*.*?\\*/";
    private static final String LITERAL = "\"\"\"(?:[^\\\\\"]++|\\\\.|\"(?!\"\"))*+\"\"\""
            + "|\"(?:[^\\\\\"]++|\\\\.)*+\"|'(?:[^\\\\']|\\\\.)++'";
    private static final Pattern COMMENT_OR_LITERAL = Pattern.compile(COMMENT + "|(" + LITERAL + ")", Pattern.DOTALL);
    private static final Pattern TOKEN =
            Pattern.compile(String.join("|", REFERENCE, COMMENT, LITERAL, "@\\w++|(\\w++)"), Pattern.DOTALL);

    /** A source file, and the names in it. */
    private record Source(String path, Set<String> names) {

        String fileName() {
            return path.substring(path.lastIndexOf('/') + 1);
        }

        boolean isClass() {
            return path.endsWith(".java") && !fileName().equals("package-info.java");
        }
    }

    private final List<Source> sources = new ArrayList<>();
    private final Set<String> schemaNames = new HashSet<>();
    private final Set<String> problemCodes = new HashSet<>();
    private final List<String> retiredSchemaNames = new ArrayList<>();
    private final List<String> retiredPhrases = new ArrayList<>();

    private SourceTree() {}

    static SourceTree read(Path directory) throws IOException {
        Path root = directory.toRealPath();
        SourceTree tree = new SourceTree();
        Files.walkFileTree(root, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path path, BasicFileAttributes attributes) {
                return root.relativize(path).toString().matches("(.*/)?(target|node_modules|\\.[^/]*)")
                        ? FileVisitResult.SKIP_SUBTREE
                        : FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
                String path = root.relativize(file).toString();
                if (SOURCE_FILE.matcher(path).matches()) {
                    tree.add(path, Files.readString(file));
                }
                return FileVisitResult.CONTINUE;
            }
        });
        tree.sources.sort(Comparator.comparing(Source::path));
        return tree;
    }

    private void add(String path, String text) {
        if (path.endsWith(".proto")) {
            addSchema(parse(path, text));
        } else if (path.endsWith(".java")) {
            Source source = parse(path, text);
            sources.add(source);
            if (path.contains("src/main/")) {
                addMessages(path, text);
            }
            if (source.fileName().equals("ProblemKind.java")) {
                source.names().stream().filter(name -> name.matches("[A-Z_]+")).forEach(problemCodes::add);
            }
        } else {
            // The web UI's templates mix code and text, so all of it is checked.
            sources.add(new Source(path, Set.copyOf(matches(NAME, text).toList())));
        }
    }

    private void addSchema(Source schema) {
        for (String name : schema.names()) {
            schemaNames.add(normalize(name));
            if (containsWord(name, RETIRED_WORD) || containsWord(name, RETIRED_SCHEMA_WORD)) {
                retiredSchemaNames.add(schema.fileName() + ": " + name);
            }
        }
    }

    private void addMessages(String path, String text) {
        for (Matcher tokens = COMMENT_OR_LITERAL.matcher(text); tokens.find();) {
            String literal = tokens.group(1);
            // A single word is a key, not a message.
            if (literal != null && literal.contains(" ")) {
                matches(RETIRED_PHRASE, literal).forEach(phrase -> retiredPhrases.add(path + ": " + phrase));
            }
        }
    }

    private static Source parse(String path, String text) {
        return new Source(path,
                TOKEN.matcher(text).results().map(token -> token.group(1)).filter(Objects::nonNull).collect(toSet()));
    }

    List<String> paths() {
        return sources.stream().map(Source::path).toList();
    }

    /** Returns the paths of each group of top-level classes that share a name. */
    List<List<String>> duplicateClasses() {
        return sources.stream().filter(Source::isClass)
                .collect(groupingBy(Source::fileName)).values().stream().filter(group -> group.size() > 1)
                .map(group -> group.stream().map(Source::path).toList()).toList();
    }

    /** Returns each name in the schema that contains a retired word, as {@code FILE: NAME}. */
    List<String> retiredSchemaNames() {
        return retiredSchemaNames;
    }

    /** Returns each retired word or phrase in the product's messages, as {@code PATH: PHRASE}. */
    List<String> retiredPhrases() {
        return retiredPhrases;
    }

    /** Returns each identifier, file name and directory name that contains a retired word, as {@code PATH: NAME}. */
    List<String> retiredNames() {
        Map<String, Boolean> cache = new HashMap<>();
        return sources.stream().flatMap(source -> Stream
                .concat(matches(NAME, source.path()), source.names().stream())
                .filter(name -> cache.computeIfAbsent(name, _ -> containsWord(name, RETIRED_WORD)))
                .filter(name -> !problemCodes.contains(name) && !isFromSchema(name, source))
                .distinct().sorted().map(name -> source.path() + ": " + name)).toList();
    }

    private static boolean containsWord(String name, Pattern words) {
        return matches(WORD, name).anyMatch(word -> words.matcher(normalize(word)).matches());
    }

    /** Java code reaches a schema field through generated accessors, the web UI through its JSON name. */
    private boolean isFromSchema(String name, Source source) {
        if (!source.isClass()) {
            return schemaNames.contains(normalize(name));
        }
        Matcher accessor = GENERATED_ACCESSOR.matcher(name);
        return accessor.matches() && schemaNames.contains(normalize(accessor.group(1)));
    }

    private static String normalize(String name) {
        return name.replace("_", "").toLowerCase(Locale.ROOT);
    }

    private static Stream<String> matches(Pattern pattern, String text) {
        return pattern.matcher(text).results().map(MatchResult::group);
    }
}
