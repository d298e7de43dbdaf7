package dev.mure.compose;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Generates a project of three compose files, with env files, profiles, {@code extends} and {@code include}. */
final class RandomProject {
    static final Path LINES = Path.of("src/test/resources/project-lines.txt");
    static final List<String> COMPOSE_FILES = List.of("compose.yml", "second.yml", "third.yml");

    private static final String CLUSTERED = "clustered service";
    private static final String SECRET_OR_CONFIG = "secret or config";
    private static final String LOCAL = "driver: local";
    private static final List<String> VARIABLES = List.of("A", "B", "C", "D", "E");

    private final Random random;
    private final Map<String, List<String>> sections = new HashMap<>();

    RandomProject(Random random) throws IOException {
        this.random = random;
        List<String> section = new ArrayList<>();
        for (String line : Files.readAllLines(LINES)) {
            if (line.startsWith("[")) {
                section = new ArrayList<>();
                sections.put(line.substring(1, line.length() - 1), section);
            } else if (!line.isEmpty() && !line.startsWith("#")) {
                section.add(line);
            }
        }
    }

    /** Returns the texts of the files by their paths. */
    Map<String, String> files() {
        Map<String, String> files = new TreeMap<>();
        files.put(".env", envFile() + pick(List.of("", "COMPOSE_PROFILES=tools\n", "COMPOSE_PROFILES=debug,tools\n")));
        files.put("parts/.env", "PART=included\n");
        for (String directory : List.of("", "parts/")) {
            files.put(directory + "a.env", envFile());
            files.put(directory + "b.env", envFile());
            files.put(directory + "raw.env", "A=\"quoted\" # kept\nB\nD=$A \n");
            files.put(directory + "one.labels", "a=\"one\"\nd=${e:-none}\n");
            files.put(directory + "two.labels", "d=two # a comment\ne=2\n");
            files.put(directory + "Dockerfile", "FROM scratch\n");
        }
        files.put("parts/base.yml", "services:\n" + service("base", CLUSTERED, false, "image: base"));
        files.put("parts/included.yml", "services:\n" + service("included", CLUSTERED, false, "image: included")
                + "volumes:\n" + declaration("uploads", "volume", false, LOCAL));
        files.put("compose.yml", "include: [parts/included.yml]\nservices:\n"
                + "  db: {image: db}\n  cache: {image: cache}\n  setup: {image: setup}\n  linked: {image: linked}\n"
                + service("web", CLUSTERED, false, "image: web")
                + service("worker", CLUSTERED, true, "image: worker",
                        pick(List.of("extends: web", "extends: {file: parts/base.yml, service: base}")))
                + service("tool", "single service", false, "image: tool")
                + declarations(false));
        for (String file : COMPOSE_FILES.subList(1, COMPOSE_FILES.size())) {
            files.put(file, "services:\n" + service(pick(List.of("web", "worker", "included")), CLUSTERED, true)
                    + service("tool", "single service", true) + declarations(true));
        }
        return files;
    }

    private String declarations(boolean later) {
        return "volumes:\n" + declaration("data", "volume", later, LOCAL)
                + (later ? declaration("uploads", "volume", true, LOCAL) : "")
                + "networks:\n" + declaration("back", "network", later) + declaration("front", "network", later)
                + declaration("default", "network", later)
                + "secrets:\n"
                + declaration("password", SECRET_OR_CONFIG, later, "file: " + pick(List.of("a.env", "b.env")))
                + declaration("token", SECRET_OR_CONFIG, later, "environment: TAG")
                + "configs:\n" + declaration("site", SECRET_OR_CONFIG, later, "file: parts/a.env")
                + declaration("motd", SECRET_OR_CONFIG, later, "content: hello ${A}");
    }

    private String declaration(String key, String section, boolean later, String... required) {
        boolean replaces = later && random.nextInt(8) == 0;
        Map<String, String> keys = select(lines(section), random.nextInt(3), later && !replaces);
        if (!later || replaces || random.nextBoolean()) {
            keys.putAll(parse(required));
        }
        return mapping(key + (replaces ? ": !override" : ":"), keys).replace("KEY", key)
                .replace("NUMBER", String.valueOf(key.length()));
    }

    private String service(String key, String section, boolean later, String... required) {
        Map<String, String> keys = parse(required);
        keys.putAll(select(lines("service"), 25, later));
        keys.putAll(select(lines(section), 6, later));
        // Variables have the most rules.
        keys.putAll(select(lines("service").stream().filter(line -> line.startsWith("env")).toList(), 2, later));
        return mapping(key + ':', keys);
    }

    /**
     * @param later true if the values may reset or override earlier ones
     */
    private Map<String, String> select(List<String> lines, int count, boolean later) {
        Map<String, String> keys = parse(Stream.generate(() -> pick(lines)).limit(count).toArray(String[]::new));
        keys.replaceAll((key, value) -> switch (later && !key.equals("image") ? random.nextInt(16) : -1) {
            case 0 -> "!reset null";
            case 1 -> value.startsWith("[") || value.startsWith("{") ? "!override " + value : value;
            default -> value;
        });
        return keys;
    }

    private static Map<String, String> parse(String... lines) {
        Map<String, String> keys = new LinkedHashMap<>();
        Stream.of(lines).map(line -> line.split(": ", 2)).forEach(pair -> keys.put(pair[0], pair[1]));
        return keys;
    }

    private static String mapping(String header, Map<String, String> keys) {
        return "  " + header + (keys.isEmpty() && !header.endsWith(":") ? " {}\n" : "\n") + keys.entrySet().stream()
                .map(key -> "    " + key.getKey() + ": " + key.getValue() + '\n').collect(Collectors.joining());
    }

    private String envFile() {
        return Stream.generate(() -> pick(lines("variable")).replace("KEY", pick(VARIABLES)) + '\n')
                .limit(random.nextInt(5)).collect(Collectors.joining());
    }

    private List<String> lines(String section) {
        return Objects.requireNonNull(sections.get(section), section);
    }

    private String pick(List<String> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
