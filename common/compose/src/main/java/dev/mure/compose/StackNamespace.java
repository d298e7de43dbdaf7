package dev.mure.compose;

import com.google.protobuf.Descriptors.Descriptor;
import dev.mure.compose.yaml.ExpansionBudget;
import dev.mure.compose.yaml.InputQuoting;
import dev.mure.compose.yaml.Scalars;
import dev.mure.compose.yaml.WarningCollector;
import dev.mure.compose.yaml.YamlValue;
import dev.mure.docker.StackLabel;

/**
 * Resolves the short names in services to the networks, volumes, secrets and configs that a stack's document declares.
 */
record StackNamespace(String stack, YamlValue document, WarningCollector warnings, ExpansionBudget budget) {

    StackNamespace(String stack, YamlValue document, WarningCollector warnings) {
        this(stack, document, warnings, new ExpansionBudget());
    }

    /** Returns the syntax of a top-level section of declarations. */
    static ValueSyntax sectionSyntax(ValueSyntax keys) {
        KeyTable legacyExternal = new KeyTable().key("name", CommonSyntaxes.STRING);
        return CommonSyntaxes.mappingOf(keys.withPreprocessor((value, context) -> {
            if (!value.get("external").isMapping()) {
                return value;
            }
            YamlValue name = legacyExternal.read(value.get("external"), context).get("name");
            return (name.isPresent() ? value.with("name", name) : value).with("external", "true");
        }));
    }

    /** Returns a table with the keys that all declarations share. */
    static KeyTable declarationKeys(Descriptor type) {
        return new KeyTable(type).key("name", CommonSyntaxes.STRING).key("external", CommonSyntaxes.BOOLEAN)
                .fields("labels");
    }

    static boolean isExternal(YamlValue declaration) {
        return Scalars.parseBoolean(declaration.get("external"));
    }

    /** Returns the declaration that a service references. */
    YamlValue lookUp(String section, YamlValue key) {
        YamlValue all = document.get(section);
        if (!all.has(key.text())) {
            throw key.error(InputQuoting.quote(key.text()) + " is not declared: "
                    + InputQuoting.suggest(key.text(), all.entries().keySet(),
                            "add it under the top-level key " + section));
        }
        budget.charge(all.get(key.text()).without("content").without(MureExtension.KEY));
        return all.get(key.text());
    }

    /** Warns about settings of external objects, which have no effect. */
    void warnAboutExternals(String section) {
        document.get(section).children().stream().filter(StackNamespace::isExternal)
                .flatMap(declaration -> declaration.without("external").without("name").without("driver")
                        .filter(value -> !section.equals(BackupKeys.VOLUMES)
                                || !value.equals(declaration.get(MureExtension.KEY)))
                        .children()
                        .stream())
                .forEach(value -> warnings.addNoEffect(value, "an external object is used unchanged"));
    }

    /** Returns the name of a declared object in the cluster. */
    String fullName(String key, YamlValue declaration) {
        return declaration.get("name").textOr(isExternal(declaration) ? key : stack + '_' + key);
    }

    String serviceName(String key) {
        return document.get("services").get(key).get(MureExtension.KEY).get("name").textOr(stack + '_' + key);
    }

    /** Returns the value with the stack's label added to its {@code labels}. */
    YamlValue withStackLabel(YamlValue owner) {
        return owner.with("labels", owner.get("labels").with(StackLabel.KEY, stack));
    }
}
