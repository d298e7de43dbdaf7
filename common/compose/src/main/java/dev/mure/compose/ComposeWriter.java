package dev.mure.compose;

import dev.mure.compose.yaml.YamlValue;
import dev.mure.compose.yaml.YamlWriter;
import dev.mure.v1.StackFile;
import dev.mure.v1.StackNetwork;
import dev.mure.v1.StackService;
import dev.mure.v1.StackSpec;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Writes a stack as a compose file. Deploying that file under the same name changes nothing. */
public final class ComposeWriter {
    private static final String SERVICES = "services";
    private static final String NETWORKS = "networks";

    private ComposeWriter() {}

    /** Returns YAML whose {@code x-mure} has only the nested form. */
    public static String write(StackSpec stack) {
        return write(stack, Map.of());
    }

    /**
     * Returns the YAML. All secrets are declared as external, as are the networks and configs that services reference
     * but the stack does not list.
     *
     * @param stack the specs as managers store them, except that networks, secrets and configs are referenced by name
     * @param flagKeys by top-level section
     */
    public static String write(StackSpec stack, Map<String, FlagKeys> flagKeys) {
        Declarations declarations = new Declarations(stack.getName());
        stack.getNetworksList()
                .forEach(network -> declarations.declareOwned(NETWORKS, network.getName(), network(network)));
        stack.getConfigsList().forEach(
                config -> declarations.declareOwned(SecretAndConfigKeys.CONFIGS, config.getName(), config(config)));
        Map<String, String> keys = new HashMap<>();
        stack.getServicesList().stream().map(service -> service.getSpec().getName())
                .forEach(name -> keys.put(name, declarations.key(SERVICES, name)));
        for (StackService service : stack.getServicesList()) {
            String key = declarations.key(SERVICES, service.getSpec().getName());
            // A dependency may have been removed manually.
            YamlValue dependencies = YamlValue.of(service.getDependsOnList().stream()
                    .flatMap(name -> Stream.ofNullable(keys.get(name))).map(YamlValue::of).toList());
            declarations.put(SERVICES, key, ServiceKeys.KEYS.sortKeys(
                    new ServiceWriter(key, service.getSpec(), declarations, FlagKeys.of(flagKeys, SERVICES)).write()
                            .withUnlessEmpty("depends_on",
                                    dependencies)));
        }
        BackupKeys.write(stack, declarations);
        YamlValue document = declarations.namespace().document();
        if (document.get(NETWORKS).get(NetworkKeys.DEFAULT).children().isEmpty()) {
            document = document.withUnlessEmpty(NETWORKS, document.get(NETWORKS).without(NetworkKeys.DEFAULT));
        }
        return YamlWriter.write(Interpolation.escape(ComposeLoader.KEYS.sortKeys(document)));
    }

    private static YamlValue network(StackNetwork network) {
        YamlValue fields = NetworkKeys.DECLARATION.write(network);
        String subnet = network.getNetwork().getSubnet();
        return subnet.isEmpty()
                ? fields
                : fields.with("ipam",
                        YamlValue.of(List.of(YamlValue.of(subnet).toMapping("subnet"))).toMapping("config"));
    }

    private static YamlValue config(StackFile config) {
        YamlValue fields = SecretAndConfigKeys.CONFIG.write(config);
        String text = config.getData().toStringUtf8();
        return config.getData().isValidUtf8() && text.indexOf(0) < 0
                ? fields.with("content", text)
                : fields.with(MureExtension.KEY, MureExtension.diff(config.toBuilder().clearData().build(), config));
    }
}
