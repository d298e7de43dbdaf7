package dev.mure.cli.command.stack;

import dev.mure.cli.command.service.flags.SpecFlags;
import dev.mure.cli.connect.ControlApiException;
import dev.mure.cli.process.CommandException;
import dev.mure.client.transport.Code;
import dev.mure.compose.FlagKeys;
import dev.mure.v1.Denial;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Replaces the API's names in a manager's refusal with the names that users type. Unknown names stay as they are. */
public final class RefusalText {
    /** Matches the method or the fields in the text of an older manager. */
    private static final Pattern OLDER_TEXT =
            Pattern.compile("(?:mure\\.v1\\.Control/\\w+|(?<subject>.*?(?:service|volume)"
                    + " \\S+: |)(?<fields>[a-z_.]+(?:(?:, | or )[a-z_.]+)*)(?=: ))(?<reason>.*)", Pattern.DOTALL);
    /** The fields that no flag of a service sets. */
    private static final Map<String, String> OTHER_NAMES = Map.of("prune", "--prune",
            "registry_login", "--with-registry-auth", "backup_policy", "x-mure.backup-*",
            "replicated", "deploy.mode", "global", "deploy.mode", "replicated_job", "deploy.mode",
            "global_job", "deploy.mode");

    private RefusalText() {}

    /**
     * Returns the failure's message, which changes only if a manager denied permission.
     *
     * @param command for example {@code mure secret ls}
     */
    public static String of(CommandException failure, String command) {
        return denial(failure).map(denial -> {
            Set<String> names = new LinkedHashSet<>();
            for (String field : denial.getFieldsList()) {
                names.add(OTHER_NAMES.getOrDefault(field, denial.getSubject().isEmpty() ? field : keyOfService(field)));
            }
            return denial.getSubject() + (names.isEmpty() ? "'" + command + "'" : String.join(", ", names))
                    + denial.getReason();
        }).orElse(failure.getMessage());
    }

    static Optional<Denial> denial(CommandException failure) {
        return failure instanceof ControlApiException error && error.code() == Code.PERMISSION_DENIED
                ? error.denial().or(() -> parseOlderText(error.getMessage()))
                : Optional.empty();
    }

    private static Optional<Denial> parseOlderText(String message) {
        Matcher text = OLDER_TEXT.matcher(message);
        if (!text.matches()) {
            return Optional.empty();
        }
        Denial.Builder denial = Denial.newBuilder().setReason(text.group("reason"));
        if (text.group("fields") != null) {
            denial.setSubject(text.group("subject")).addAllFields(List.of(text.group("fields").split(", | or ")));
        }
        return Optional.of(denial.build());
    }

    private static String keyOfService(String field) {
        Optional<String> key = FlagKeys.composeKeyOfService(field);
        if (key.isPresent()) {
            return key.get();
        }
        for (Map.Entry<String, String> flag : SpecFlags.fields().entrySet()) {
            if ((field + '.').startsWith(flag.getValue() + '.')) {
                return FlagKeys.composeKeyOfService(flag.getValue())
                        .orElse("x-mure." + ExtensionTable.keyOf(flag.getKey()));
            }
        }
        return field;
    }
}
