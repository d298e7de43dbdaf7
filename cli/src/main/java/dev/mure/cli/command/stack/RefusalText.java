package dev.mure.cli.command.stack;

import dev.mure.cli.command.service.flags.SpecFlags;
import dev.mure.cli.connect.ControlApiException;
import dev.mure.cli.process.CommandException;
import dev.mure.compose.FlagKeys;
import dev.mure.v1.Denial;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Replaces the API's names in a manager's refusal with the names that users type. Unknown names stay as they are. */
public final class RefusalText {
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
        return failure instanceof ControlApiException error ? error.denial() : Optional.empty();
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
