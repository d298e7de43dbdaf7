package dev.mure.compose;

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

    /**
     * Returns the YAML. All secrets are declared as external, as are the networks and configs that services reference
     * but the stack does not list.
     *
     * @param stack the specs as managers store them, except that networks, secrets and configs are referenced by name
     */
    public static String write(StackSpec stack) {
        Declarations declarations = new Declarations(stack.getName());
        stack.getNetworksList().forEach(network -> declarations.own(NETWORKS, network.getName(), network(network)));
        stack.getConfigsList().forEach(config -> declarations.own(SecretAndConfigKeys.CONFIGS, config.getName(), config(config)));
        Map<String, String> keys = new HashMap<>();
        stack.getServicesList().stream().map(service -> service.getSpec().getName())
                .forEach(name -> keys.put(name, declarations.key(SERVICES, name)));
        for (StackService service : stack.getServicesList()) {
            String key = declarations.key(SERVICES, service.getSpec().getName());
            // A dependency may have been removed manually.
            YamlValue awaited = YamlValue.of(service.getDependsOnList().stream()
                    .flatMap(name -> Stream.ofNullable(keys.get(name))).map(YamlValue::of).toList());
            declarations.put(SERVICES, key, ServiceKeys.KEYS.ordered(
                    new ServiceWriter(key, service.getSpec(), declarations).write().withAny("depends_on", awaited)));
        }
        YamlValue document = declarations.namespace().document();
        if (document.get(NETWORKS).get(NetworkKeys.DEFAULT).parts().isEmpty()) {
            document = document.withAny(NETWORKS, document.get(NETWORKS).without(NetworkKeys.DEFAULT));
        }
        return YamlWriter.write(Interpolation.escaped(ComposeLoader.KEYS.ordered(document)));
    }

    private static YamlValue network(StackNetwork network) {
        YamlValue fields = NetworkKeys.DECLARATION.write(network);
        String subnet = network.getNetwork().getSubnet();
        return subnet.isEmpty()
                ? fields
                : fields.with("ipam", YamlValue.of(List.of(YamlValue.of(subnet).orUnder("subnet"))).orUnder("config"));
    }

    private static YamlValue config(StackFile config) {
        YamlValue fields = SecretAndConfigKeys.CONFIG.write(config);
        String text = config.getData().toStringUtf8();
        return config.getData().isValidUtf8() && text.indexOf(0) < 0
                ? fields.with("content", text)
                : fields.with(MureExtension.KEY, MureExtension.between(config.toBuilder().clearData().build(), config));
    }
}
