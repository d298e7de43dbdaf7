package dev.mure.compose;

import dev.mure.compose.yaml.ErrorCollector;
import dev.mure.compose.yaml.InputQuoting;
import dev.mure.compose.yaml.Scalars;
import dev.mure.compose.yaml.YamlValue;
import dev.mure.docker.ImageBuild;
import dev.mure.node.registry.ImageName;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Reads the {@code build} keys of a stack's services, and translates them to the inputs of {@code docker build}. */
final class BuildKeys {
    static final String BUILD = "build";
    private static final String SERVICES = "services";
    private static final String CONTEXT = "context";
    private static final String DOCKERFILE = "dockerfile";
    private static final String INLINE = "dockerfile_inline";
    private static final String ADDITIONAL_CONTEXTS = "additional_contexts";
    /** Prefix of an additional context that is the image of another service. */
    private static final String SERVICE_PREFIX = "service:";
    /** Matches the contexts that are not local directories. */
    private static final Pattern NOT_A_PATH = Pattern.compile("(?s)([a-z-]+://|git@|github\\.com/|service:).*");

    private static final ValueSyntax PATH_OR_URL =
            (value, context) -> (isLocal(value) ? CommonSyntaxes.PATH : CommonSyntaxes.STRING).read(value, context);
    /** Build secrets are mounted by the Dockerfile, which also sets their owner and mode. */
    private static final KeyTable SECRET = new KeyTable()
            .key("source", CommonSyntaxes.STRING)
            .key("target", CommonSyntaxes.STRING)
            .ignore("set it in the Dockerfile's RUN --mount", "uid", "gid", "mode");
    /** As in a swarm, an unknown key does not fail a deployment that builds nothing. */
    private static final KeyTable KEYS = new KeyTable().keepUnknownKeys()
            .key(CONTEXT, PATH_OR_URL)
            .key(DOCKERFILE, CommonSyntaxes.STRING)
            .key(INLINE, CommonSyntaxes.STRING)
            .key("target", CommonSyntaxes.STRING)
            .key("args", CommonSyntaxes.KEY_VALUES)
            .key("labels", CommonSyntaxes.KEY_VALUES)
            .key(ADDITIONAL_CONTEXTS, namedValues(PATH_OR_URL))
            .key("secrets", CommonSyntaxes.list(SECRET.withPreprocessor((secret, _) -> secret.toMapping("source")),
                    secret -> List.of(secretId(secret))))
            .key("ssh", namedValues(CommonSyntaxes.PATH))
            .key("platforms", CommonSyntaxes.STRING_LIST)
            .key("tags", CommonSyntaxes.STRING_LIST)
            .key("pull", CommonSyntaxes.BOOLEAN)
            .key("no_cache", CommonSyntaxes.BOOLEAN)
            .key("no_cache_filter", CommonSyntaxes.STRING_LIST)
            .key("cache_from", CommonSyntaxes.STRING_LIST)
            .key("cache_to", CommonSyntaxes.STRING_LIST)
            .key("network", CommonSyntaxes.STRING)
            .key("extra_hosts", CommonSyntaxes.HOSTS)
            .key("shm_size", CommonSyntaxes.SIZE)
            .key("ulimits", CommonSyntaxes.ULIMITS)
            .key("privileged", CommonSyntaxes.BOOLEAN)
            .key("entitlements", CommonSyntaxes.STRING_LIST)
            .ignore("attestations are not sent to the cluster", "provenance", "sbom")
            .ignore("it is for Windows containers", "isolation");
    static final ValueSyntax SYNTAX = KEYS.withPreprocessor((build, _) -> build.toMapping(CONTEXT));

    /** The keys whose values, one or several, are each the value of an option, in the order of the command line. */
    private static final List<Map.Entry<String, String>> PLAIN_OPTIONS = List.of(
            Map.entry("target", "--target"), Map.entry("tags", "--tag"), Map.entry("network", "--network"),
            Map.entry("shm_size", "--shm-size"), Map.entry("cache_from", "--cache-from"),
            Map.entry("cache_to", "--cache-to"), Map.entry("no_cache_filter", "--no-cache-filter"),
            Map.entry("entitlements", "--allow"));
    /** The keys whose entries each become an option with the value {@code KEY=VALUE}. */
    private static final List<Map.Entry<String, String>> MAPPING_OPTIONS =
            List.of(Map.entry("args", "--build-arg"), Map.entry("labels", "--label"), Map.entry("ssh", "--ssh"));
    private static final List<Map.Entry<String, String>> BOOLEAN_OPTIONS = List.of(Map.entry("pull", "--pull"),
            Map.entry("no_cache", "--no-cache"), Map.entry("privileged", "--allow=security.insecure"));

    private final StackNamespace namespace;
    private final Function<YamlValue, ReadContext> contexts;
    private final YamlValue services;
    /** The builds by fully qualified image name, each after the builds whose images it uses. */
    private final Map<String, ImageBuild> builds = new LinkedHashMap<>();
    /** The services whose builds are being read, for cycle detection. */
    private final Set<String> reading = new HashSet<>();
    private final Set<String> finished = new HashSet<>();

    private BuildKeys(StackNamespace namespace, Function<YamlValue, ReadContext> contexts) {
        this.namespace = namespace;
        this.contexts = contexts;
        this.services = namespace.document().get(SERVICES);
    }

    /** Returns the syntax of a mapping that may also be written as a list of {@code NAME=VALUE}. */
    private static ValueSyntax namedValues(ValueSyntax syntax) {
        return CommonSyntaxes.mappingOf((value, context) -> value.isPresent() ? syntax.read(value, context) : value)
                .withPreprocessor((values, _) -> values.isMapping() ? values : CommonSyntaxes.parseKeyValues(values));
    }

    private static boolean isLocal(YamlValue context) {
        return !NOT_A_PATH.matcher(context.text()).matches();
    }

    private static String secretId(YamlValue secret) {
        return secret.get("target").textOr(secret.get("source").text());
    }

    /**
     * Returns the service with the defaults that apply only after all files are merged: the project's directory as the
     * context, and the variables of the same names for arguments without a value.
     */
    static YamlValue resolve(YamlValue service, ReadContext context) {
        if (!service.has(BUILD)) {
            return service;
        }
        YamlValue build = service.get(BUILD);
        YamlValue arguments = build.get("args")
                .mapEntries((name, value) -> value.isPresent()
                        ? value
                        : context.variable(name).map(value::withContent).map(context.budget()::charge).orElse(value))
                .filter(YamlValue::isPresent);
        return service.with(BUILD, KEYS.sortKeys(build.withUnlessEmpty("args", arguments)
                .with(CONTEXT, build.get(CONTEXT).textOr(context.directory().toString()))));
    }

    /** Returns the service's image: its {@code image}, or else the service's full name as a valid image name. */
    static String imageName(String key, YamlValue service, StackNamespace namespace) {
        String derived = (namespace.stack() + '_' + key).toLowerCase(Locale.ROOT)
                .replaceAll("[^a-z0-9]{2,}|[^a-z0-9._-]", "-").replaceAll("^[._-]|[._-]$", "");
        return service.get("image").textOr(derived);
    }

    /** Reports the {@code build} keys of a deployment that builds nothing. */
    static void reportUnbuilt(StackNamespace namespace, ErrorCollector errors) {
        // An earlier error, such as a misspelled key, may be the cause of a missing image.
        boolean noEarlierErrors = errors.isEmpty();
        for (YamlValue service : namespace.document().get(SERVICES).children()) {
            if (!service.has(BUILD)) {
                continue;
            }
            if (!service.get("image").text().isEmpty()) {
                namespace.warnings().addNoEffect(service.get(BUILD), "add --build to build the image");
            } else if (noEarlierErrors) {
                errors.add(service.error("has no image: add --build to build one and send it to the cluster"));
            }
        }
    }

    /** Returns the full names of the secrets that builds use and no service mounts. */
    static Set<String> buildOnlySecrets(StackNamespace namespace) {
        Set<String> keys = new HashSet<>();
        YamlValue services = namespace.document().get(SERVICES);
        services.children().forEach(service -> keys.addAll(secretKeys(service.get(BUILD))));
        services.children().forEach(service -> secretKeys(service).forEach(keys::remove));
        Set<String> names = new HashSet<>();
        keys.forEach(key -> names.add(namespace.fullName(key, namespace.document().get("secrets").get(key))));
        return names;
    }

    private static List<String> secretKeys(YamlValue owner) {
        return owner.get("secrets").items().stream().map(secret -> secret.get("source").text()).toList();
    }

    /**
     * Returns one build for each image, in an order in which they can run. Checks that their local inputs exist.
     *
     * @param contexts returns the context in which a value was read
     */
    static List<ImageBuild> read(StackNamespace namespace, Function<YamlValue, ReadContext> contexts,
            ErrorCollector errors) {
        BuildKeys reader = new BuildKeys(namespace, contexts);
        reader.services.filter(service -> service.has(BUILD)).entries().keySet()
                .forEach(key -> errors.run(() -> reader.addBuild(key)));
        return List.copyOf(reader.builds.values());
    }

    private void addBuild(String key) {
        if (finished.contains(key)) {
            return;
        }
        YamlValue service = services.get(key);
        if (!reading.add(key)) {
            throw service.get(BUILD).get(ADDITIONAL_CONTEXTS).error("is a circular reference: leave it out");
        }
        try {
            ImageBuild build = readBuild(key, service);
            ImageBuild other = builds.putIfAbsent(ImageName.parse(build.image()).fullyQualified(), build);
            if (other != null && !other.equals(build)) {
                throw service.get(BUILD).error("another service builds " + InputQuoting.quote(build.image())
                        + " differently: give each its own image");
            }
        } finally {
            finished.add(key);
        }
    }

    private ImageBuild readBuild(String key, YamlValue service) {
        YamlValue build = service.get(BUILD);
        String image = builtName(key);
        if (image.contains("@")) {
            throw service.get("image").error("a built image cannot be named by a digest: leave out @ and what follows");
        }
        KEYS.requireKnownKeys(build);
        KEYS.warnAboutIgnored(build, namespace.warnings());
        requireDirectory(build.get(CONTEXT));
        List<String> options = new ArrayList<>(dockerfileOption(build));
        options.addAll(commonOptions(build));
        Map<String, String> serviceContexts = new LinkedHashMap<>();
        build.get(ADDITIONAL_CONTEXTS).entries().forEach((name, context) -> {
            if (context.text().startsWith(SERVICE_PREFIX)) {
                serviceContexts.put(name, serviceImage(context));
            } else {
                options.add("--build-context=" + name + '=' + additionalContext(context));
            }
        });
        Map<String, String> secretVariables = new HashMap<>();
        build.get("secrets").items().forEach(secret -> options.add(secretOption(secret, secretVariables)));
        return new ImageBuild(image, build.get(CONTEXT).text(), options, serviceContexts, build.get(INLINE).text(),
                secretVariables,
                build.get("platforms").strings());
    }

    /** Returns a service's image as its first build spells it: {@code app} and {@code app:latest} are one image. */
    private String builtName(String key) {
        String image = imageName(key, services.get(key), namespace);
        ImageBuild first = builds.get(ImageName.parse(image).fullyQualified());
        return first == null ? image : first.image();
    }

    private void requireDirectory(YamlValue context) {
        if (isLocal(context) && !Files.isDirectory(resolvePath(context))) {
            throw context.error("no such directory: " + displayName(context));
        }
    }

    /** Returns the option that selects the Dockerfile. Compose resolves it against the context, unlike Docker. */
    private List<String> dockerfileOption(YamlValue build) {
        YamlValue dockerfile = build.get(DOCKERFILE);
        boolean named = !dockerfile.text().isEmpty();
        if (!build.get(INLINE).text().isEmpty()) {
            if (named) {
                throw dockerfile.error("conflicts with " + INLINE + ": keep one of the two");
            }
            return List.of("--file=-");
        }
        if (!isLocal(build.get(CONTEXT))) {
            return named ? List.of("--file=" + dockerfile.text()) : List.of();
        }
        Path directory = resolvePath(build.get(CONTEXT));
        // Docker also accepts the default name in lower case.
        String defaultName = Stream.of("Dockerfile", "dockerfile").filter(name -> Files.exists(directory.resolve(name)))
                .findFirst().orElse("Dockerfile");
        YamlValue source = named ? dockerfile : build.withContent(defaultName);
        YamlValue path =
                source.withContent(contexts.apply(build).withDirectory(directory).resolvePath(source).toString());
        if (!Files.isRegularFile(resolvePath(path))) {
            throw path.error("no such file: " + displayName(path));
        }
        return List.of("--file=" + path.text());
    }

    private static List<String> commonOptions(YamlValue build) {
        List<String> options = new ArrayList<>();
        PLAIN_OPTIONS.forEach(option -> build.get(option.getKey()).strings().stream().filter(text -> !text.isEmpty())
                .forEach(text -> options.add(option.getValue() + '=' + text)));
        MAPPING_OPTIONS.forEach(option -> build.get(option.getKey()).entries().forEach((name, value) -> options
                .add(option.getValue() + '=' + name + (value.isPresent() ? '=' + value.text() : ""))));
        BOOLEAN_OPTIONS.stream().filter(option -> Scalars.parseBoolean(build.get(option.getKey())))
                .forEach(option -> options.add(option.getValue()));
        // Docker 24 and older accept only the colon.
        build.get("extra_hosts").strings().forEach(host -> options.add("--add-host=" + host.replace('=', ':')));
        build.get("ulimits").entries().forEach((name, limit) -> options.add(
                "--ulimit=" + name + '=' + limit.getRequired("soft").text() + ':' + limit.getRequired("hard").text()));
        return options;
    }

    private String additionalContext(YamlValue context) {
        if (context.text().isEmpty()) {
            throw context.error("is missing: give it a directory, a URL or service:NAME");
        }
        requireDirectory(context);
        return context.text();
    }

    /** Adds the build of the service that a context names, and returns its image. */
    private String serviceImage(YamlValue context) {
        String key = context.text().substring(SERVICE_PREFIX.length());
        if (!services.get(key).has(BUILD)) {
            throw context.error("there is no enabled service " + InputQuoting.quote(key) + " with build: "
                    + InputQuoting.suggest(key, services.filter(service -> service.has(BUILD)).entries().keySet(),
                            "add one, or enable its profile"));
        }
        addBuild(key);
        return builtName(key);
    }

    /** Returns the option for a secret, and adds the secret to the variables if it is not a file. */
    private String secretOption(YamlValue secret, Map<String, String> variables) {
        SECRET.warnAboutIgnored(secret, namespace.warnings());
        YamlValue declaration = namespace.lookUp(SecretAndConfigKeys.SECRETS, secret.getRequired("source"));
        String option = "--secret=id=" + secretId(secret);
        if (declaration.has("file")) {
            return option + ",src=" + declaration.get("file").text();
        }
        if (!declaration.has("environment")) {
            throw secret.error("a build cannot read a secret from the cluster: declare it with file or environment");
        }
        String variable = declaration.get("environment").text();
        variables.put(variable,
                SecretAndConfigKeys.readContent(declaration, contexts.apply(declaration)).toStringUtf8());
        return option + ",env=" + variable;
    }

    private Path resolvePath(YamlValue path) {
        return contexts.apply(path).resolvePath(path);
    }

    private String displayName(YamlValue path) {
        return contexts.apply(path).fileSystem().displayName(resolvePath(path));
    }
}
