package dev.mure.compose;

import dev.mure.compose.yaml.WarningCollector;
import dev.mure.compose.yaml.YamlValue;
import dev.mure.compose.yaml.YamlWriter;
import dev.mure.v1.LifecycleHook;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reads and writes the hooks under a service's {@code pre_stop}. */
final class HookKeys {
    static final String PRE_STOP = "pre_stop";

    private static final String ENVIRONMENT = "environment";
    private static final KeyTable HOOK = new KeyTable(LifecycleHook.getDescriptor())
            .field("command", "command", ServiceKeys::readCommand)
            .fields("user", "privileged")
            .field("working_dir", "dir")
            .key(ENVIRONMENT, CommonSyntaxes.KEY_VALUES);

    static final ValueSyntax SYNTAX = CommonSyntaxes.list(HOOK).withMerge(HookKeys::merge);

    private HookKeys() {}

    /** As in Compose, a hook that a later file repeats runs once. */
    private static YamlValue merge(YamlValue earlier, YamlValue later) {
        Set<String> known = earlier.items().stream().map(HookKeys::text).collect(Collectors.toSet());
        return later.withContent(Stream.concat(earlier.items().stream(),
                later.items().stream().filter(hook -> !known.contains(text(hook)))).toList());
    }

    private static String text(YamlValue hook) {
        return YamlWriter.write(HOOK.sortKeys(hook));
    }

    /** Returns the service with the shell's values for the variables that its hooks only name. */
    static YamlValue resolve(YamlValue service, ReadContext context) {
        return service.withUnlessEmpty(PRE_STOP, service.get(PRE_STOP).mapItems(hook -> hook.without(ENVIRONMENT)
                .withUnlessEmpty(ENVIRONMENT, EnvironmentKeys.resolveVariables(hook.get(ENVIRONMENT), context))));
    }

    static LifecycleHook read(YamlValue hook, WarningCollector warnings) {
        LifecycleHook.Builder result = HOOK.fill(hook, LifecycleHook.newBuilder(), warnings);
        hook.get(ENVIRONMENT).filter(YamlValue::isPresent).entries()
                .forEach((name, value) -> result.addEnv(name + '=' + value.text()));
        return result.build();
    }

    static YamlValue write(LifecycleHook hook) {
        List<YamlValue> variables = hook.getEnvList().stream().map(YamlValue::of).toList();
        return HOOK.write(hook).withUnlessEmpty(ENVIRONMENT,
                CommonSyntaxes.parseKeyValues(YamlValue.of(variables)).filter(YamlValue::isPresent));
    }
}
