package dev.mure.manager.planning.storage.backups;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.BackupDestination;
import dev.mure.v1.BackupRepository;
import dev.mure.v1.NamedObject.KindCase;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Reads the current versions of a destination's secrets. The credentials have one of the two formats of AWS's tools:
 * variables, or a credentials file. No message contains any of the content.
 */
public final class BackupSecrets {

    private static final Pattern ENTRY = Pattern.compile("(?:export\\s+)?(\\w+)\\s*=\\s*([\"']?)([!-~]+?)\\2");
    private static final String KEY_ID = "aws_access_key_id";
    private static final String KEY = "aws_secret_access_key";
    private static final String DEFAULT_PROFILE = "[default]";

    private BackupSecrets() {}

    /** Returns why the destination's secrets are unusable, with what to do. */
    public static Optional<String> findProblem(ClusterState state, BackupDestination destination) {
        if (destination.getS3().isEmpty()) {
            return Optional.empty();
        }
        String credentials = destination.getCredentialsSecret();
        String password = destination.getPasswordSecret();
        if (state.objectNamed(KindCase.SECRET, credentials).isEmpty()) {
            return missing("credentials");
        }
        if (state.objectNamed(KindCase.SECRET, password).isEmpty()) {
            return missing("password");
        }
        if (credentials.equalsIgnoreCase(password)) {
            return Optional.of("credentials and password must be two secrets: a new access key would change the"
                    + " password");
        }
        Map<String, String> entries = entries(content(state, credentials));
        if (!entries.containsKey(KEY_ID) || !entries.containsKey(KEY)) {
            return Optional.of("secret " + credentials + " has no access key: write the lines AWS_ACCESS_KEY_ID=… and"
                    + " AWS_SECRET_ACCESS_KEY=…, or use an AWS credentials file with one profile");
        }
        if (entries.containsKey("aws_session_token")) {
            return Optional.of("secret " + credentials + " has a session token, which expires: use an access key");
        }
        String text = content(state, password).strip();
        if (text.isEmpty() || text.chars().anyMatch(c -> Character.isISOControl(c) || c == '\uFFFD')) {
            return Optional.of("secret " + password + " is not a password: write one line of text");
        }
        return Optional.empty();
    }

    /** Does not repeat the name, which may be a password that was typed in its place. */
    private static Optional<String> missing(String option) {
        return Optional.of("the secret that " + option + "= names does not exist: create it with 'mure secret create'");
    }

    /**
     * Returns the destination with the content of its secrets.
     *
     * @param generatedPassword the password of the volume's repositories in the cluster
     */
    public static BackupRepository repository(ClusterState state, BackupDestination destination,
            String generatedPassword) {
        if (destination.getS3().isEmpty()) {
            return BackupRepository.newBuilder().setPassword(generatedPassword).build();
        }
        Map<String, String> entries = entries(content(state, destination.getCredentialsSecret()));
        return BackupRepository.newBuilder()
                .setS3(destination.getS3())
                .setAccessKeyId(entries.getOrDefault(KEY_ID, ""))
                .setSecretAccessKey(entries.getOrDefault(KEY, ""))
                .setRegion(Stream.of("aws_region", "aws_default_region", "region").filter(entries::containsKey)
                        .map(entries::get).findFirst().orElse(""))
                // As restic reads a password file.
                .setPassword(content(state, destination.getPasswordSecret()).strip())
                .build();
    }

    private static String content(ClusterState state, String secret) {
        return state.objectNamed(KindCase.SECRET, secret).map(object -> object.getSecret().getData().toStringUtf8())
                .orElse("");
    }

    /** Returns the entries of the only or the default profile, with keys in lower case. */
    private static Map<String, String> entries(String text) {
        Map<String, Map<String, String>> profiles = new HashMap<>();
        String profile = DEFAULT_PROFILE;
        for (String line : text.lines().map(String::strip).toList()) {
            Matcher entry = ENTRY.matcher(line);
            if (line.startsWith("[")) {
                profile = line;
            } else if (entry.matches()) {
                profiles.computeIfAbsent(profile, _ -> new HashMap<>())
                        .put(entry.group(1).toLowerCase(Locale.ROOT), entry.group(3));
            }
        }
        return profiles.size() == 1
                ? profiles.values().iterator().next()
                : profiles.getOrDefault(DEFAULT_PROFILE, Map.of());
    }
}
