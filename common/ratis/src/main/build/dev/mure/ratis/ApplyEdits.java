package dev.mure.ratis;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Applies the edits in {@code src/main/edits} to Ratis' sources. The build runs this file as a source program:
 * {@code ApplyEdits MODULE OUTPUT [OMITTED_EDIT...]}.
 *
 * <p>
 * The output directory gets the original sources in {@code a}, the edited ones and Mure's own classes in {@code b}, and
 * the notices for the jar in {@code resources}.
 *
 * <p>
 * An edit consists of these lines. Line numbers always refer to the original file.
 *
 * <pre>
 * # TEXT           a comment
 * &#64; FILE           selects the file for the following commands
 * after N          inserts the following + lines after line N
 * replace N[-M]    replaces these lines with the following + lines
 * delete N[-M]     deletes these lines
 * +TEXT            a new line
 * </pre>
 */
public final class ApplyEdits {

    private static final Pattern COMMAND = Pattern.compile("(after|replace|delete) (\\d{1,9})(?:-(\\d{1,9}))?");
    private static final Pattern CHECKSUM = Pattern.compile("([0-9a-f]{64})  (([a-z-]+)-sources\\.jar)");

    private final Path module;
    private final Map<String, String> originals = new TreeMap<>();
    private final Map<String, String> resources = new TreeMap<>();
    private final Map<String, List<Hunk>> hunksByFile = new TreeMap<>();

    private ApplyEdits(Path module) {
        this.module = module;
    }

    public static void main(String[] args) throws IOException {
        try {
            require(args.length >= 2, "usage", "ApplyEdits MODULE OUTPUT [OMITTED_EDIT...]");
            run(Path.of(args[0]), Path.of(args[1]), List.of(args).subList(2, args.length));
        } catch (InvalidInputException e) {
            System.err.println(e.getMessage());
            System.exit(1);
        }
    }

    static void run(Path module, Path output, List<String> omittedEdits) throws IOException {
        ApplyEdits build = new ApplyEdits(module);
        build.readJars();
        // Written first: after an upgrade, the new originals are needed to correct the edits.
        synchronize(output.resolve("a"), build.originals);
        build.readEdits(omittedEdits);
        synchronize(output.resolve("b"), build.editedSources());
        synchronize(output.resolve("resources"), build.resources);
    }

    private void readJars() throws IOException {
        Path checksums = module.resolve("src/main/sources.sha256");
        for (String line : Files.readAllLines(checksums)) {
            Matcher entry = CHECKSUM.matcher(line);
            require(entry.matches(), checksums, "malformed line '" + line + "': write this file with sha256sum");
            Path jar = module.resolve("target/dependency").resolve(entry.group(2));
            String actual = sha256(jar);
            require(actual.equals(entry.group(1)), jar, "wrong SHA-256 " + actual + ": if you upgraded Ratis, adapt the"
                    + " edits and update " + checksums + "; otherwise delete the jar from your Maven repository");
            readJar(jar, entry.group(3));
        }
    }

    private void readJar(Path jar, String artifact) throws IOException {
        try (FileSystem content = FileSystems.newFileSystem(jar)) {
            for (Path file : filesIn(content.getPath(""))) {
                String name = file.toString();
                if (name.endsWith(".java")) {
                    originals.put(name, Files.readString(file));
                } else if (name.equals("META-INF/LICENSE") || name.equals("META-INF/NOTICE")) {
                    resources.put("META-INF/" + artifact + "/" + file.getFileName(), Files.readString(file));
                } else if (name.startsWith("META-INF/maven/")) {
                    // Vulnerability scanners identify the contents of a jar by these files.
                    resources.put(name, Files.readString(file));
                }
            }
        }
    }

    private void readEdits(List<String> omitted) throws IOException {
        Path directory = module.resolve("src/main/edits");
        List<Path> edits = new ArrayList<>(filesIn(directory));
        for (String name : omitted) {
            require(edits.remove(directory.resolve(name)), directory, "there is no edit " + name);
        }
        // One file: Maven would leave the copy of a removed edit in the jar.
        StringBuilder all = new StringBuilder();
        for (Path edit : edits) {
            require(edit.toString().endsWith(".edit"), edit, "not an edit: name it *.edit, or remove it");
            List<String> lines = Files.readAllLines(edit);
            parse(edit, lines);
            all.append("==> " + edit.getFileName() + " <==\n" + join(lines) + "\n");
        }
        resources.put("META-INF/EDITS", all.toString());
    }

    private void parse(Path edit, List<String> lines) {
        List<Hunk> hunks = new ArrayList<>();
        String file = "";
        boolean acceptsLines = false;
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            Location location = new Location(edit, i + 1);
            if (line.startsWith("@ ")) {
                file = line.substring(2);
                require(originals.containsKey(file), location, "Ratis has no file '" + file + "': correct the path");
                acceptsLines = false;
            } else if (line.startsWith("+")) {
                require(acceptsLines, location, "misplaced '+' line: put 'after N' or 'replace N' before it");
                hunks.getLast().lines().add(line.substring(1));
            } else if (!line.startsWith("#")) {
                hunks.add(parseCommand(location, file, line));
                acceptsLines = hunks.getLast().inserts();
            }
        }
        require(!hunks.isEmpty(), edit, "the edit changes nothing: add a command, or remove the file");
        for (Hunk hunk : hunks) {
            require(!hunk.inserts() || !hunk.lines().isEmpty(), hunk.location(),
                    "the command has no new lines: add '+' lines, or use 'delete'");
            hunksByFile.computeIfAbsent(hunk.file(), _ -> new ArrayList<>()).add(hunk);
        }
    }

    private Hunk parseCommand(Location location, String file, String line) {
        Matcher command = COMMAND.matcher(line);
        require(command.matches(), location, "malformed line '" + line
                + "': write '# TEXT', '@ FILE', 'after N', 'replace N[-M]', 'delete N[-M]' or '+TEXT'");
        require(!file.isEmpty(), location, "no file is selected: put '@ FILE' before the command");
        boolean after = command.group(1).equals("after");
        int first = Integer.parseInt(command.group(2));
        int last = command.group(3) == null ? first : Integer.parseInt(command.group(3));
        require(!after || command.group(3) == null, location, "'after' takes no range: give one line number");
        require(after || (1 <= first && first <= last), location, "invalid range: write N-M with 1 <= N <= M");
        long length = originals.getOrDefault(file, "").lines().count();
        require(last <= length, location, "line " + last + " is past the end of " + file + ", which has " + length
                + " lines: use the line numbers of the original in target/ratis/a");
        boolean inserts = !command.group(1).equals("delete");
        return new Hunk(location, file, after ? first : first - 1, last, inserts, new ArrayList<>());
    }

    private Map<String, String> editedSources() throws IOException {
        Map<String, String> sources = new TreeMap<>(originals);
        sources.replaceAll((file, text) -> apply(text, hunksByFile.getOrDefault(file, List.of())));
        Path ownSources = module.resolve("src/main/java");
        for (Path file : filesIn(ownSources)) {
            String name = ownSources.relativize(file).toString();
            require(!sources.containsKey(name), file, "Ratis has this file too: rename it, or write an edit");
            sources.put(name, Files.readString(file));
        }
        return sources;
    }

    private static String apply(String text, List<Hunk> hunks) {
        if (hunks.isEmpty()) {
            return text;
        }
        // The sort is stable, so insertions after the same line are in the order of their edits.
        List<Hunk> sorted = hunks.stream().sorted(Comparator.comparingInt(Hunk::from).thenComparingInt(Hunk::to))
                .toList();
        for (int i = 1; i < sorted.size(); i++) {
            Hunk previous = sorted.get(i - 1);
            Hunk hunk = sorted.get(i);
            require(previous.to() <= hunk.from(), hunk.location(), "the command overlaps " + previous.location()
                    + " in " + hunk.file() + ": merge the two, or narrow one");
        }

        List<String> original = text.lines().toList();
        List<String> result = new ArrayList<>();
        // Section 4(b) of the Apache License requires this notice.
        result.add("// Modified by the Mure project: " + hunks.stream()
                .map(hunk -> hunk.location().edit().getFileName().toString()).distinct()
                .collect(Collectors.joining(", ")));
        int copied = 0;
        for (Hunk hunk : sorted) {
            result.addAll(original.subList(copied, hunk.from()));
            result.addAll(hunk.lines());
            copied = hunk.to();
        }
        result.addAll(original.subList(copied, original.size()));
        return join(result);
    }

    /** Makes the directory contain exactly these files. Unchanged ones are not written, or Maven would recompile. */
    private static void synchronize(Path directory, Map<String, String> files) throws IOException {
        for (Path file : filesIn(directory)) {
            if (!files.containsKey(directory.relativize(file).toString())) {
                Files.delete(file);
            }
        }
        for (Map.Entry<String, String> entry : files.entrySet()) {
            Path file = directory.resolve(entry.getKey());
            byte[] content = entry.getValue().getBytes(UTF_8);
            if (!Files.exists(file) || !Arrays.equals(Files.readAllBytes(file), content)) {
                Files.createDirectories(file.getParent());
                Files.write(file, content);
            }
        }
    }

    /** Lists the files recursively and sorted, without the hidden files and backups that editors leave. */
    private static List<Path> filesIn(Path directory) throws IOException {
        if (!Files.exists(directory)) {
            return List.of();
        }
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(Files::isRegularFile)
                    .filter(file -> !file.getFileName().toString().matches("\\..*|.*~"))
                    .sorted().toList();
        }
    }

    static String sha256(Path file) throws IOException {
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(Files.readAllBytes(file)));
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every JDK has SHA-256", e);
        }
    }

    private static String join(List<String> lines) {
        return String.join("\n", lines) + "\n";
    }

    private static void require(boolean condition, Object location, String message) {
        if (!condition) {
            throw new InvalidInputException(location + ": " + message);
        }
    }

    /** One command, which replaces the original lines {@code from + 1} to {@code to} with {@code lines}. */
    private record Hunk(Location location, String file, int from, int to, boolean inserts, List<String> lines) {}

    private record Location(Path edit, int line) {
        @Override
        public String toString() {
            return edit + ":" + line;
        }
    }

    private static final class InvalidInputException extends RuntimeException {
        InvalidInputException(String message) {
            super(message);
        }
    }
}
