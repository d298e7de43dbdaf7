package dev.mure.compose;

import com.google.protobuf.Descriptors.Descriptor;
import dev.mure.docker.StackLabel;

/**
 * Resolves the short names in services to the networks, volumes, secrets and configs that a stack's document declares.
 */
record StackNamespace(String stack, YamlValue document, WarningCollector warnings, ExpansionBudget budget) {

    StackNamespace(String stack, YamlValue document, WarningCollector warnings) {
        this(stack, document, warnings, new ExpansionBudget());
    }

    /**
     * Returns the syntax of a top-level section of declarations. As in Docker, a declaration in a later file replaces
     * the earlier one entirely.
     */
    static ValueSyntax declarations(KeyTable keys) {
        KeyTable old = new KeyTable().key("name", CommonSyntaxes.TEXT);
        return CommonSyntaxes.named(keys.after((value, source) -> {
            if (!value.get("external").isMapping()) {
                return value;
            }
            YamlValue name = old.read(value.get("external"), source).get("name");
            return (name.isGiven() ? value.with("name", name) : value).with("external", "true");
        }).merged((_, later) -> later));
    }

    /** Returns a table with the keys that all declarations share. */
    static KeyTable declaration(Descriptor type) {
        return new KeyTable(type).key("name", CommonSyntaxes.TEXT).key("external", CommonSyntaxes.TRUTH).fields("labels");
    }

    static boolean isExternal(YamlValue declaration) {
        return Scalars.truth(declaration.get("external"));
    }

    /** Returns the declaration that a service references. */
    YamlValue declared(String section, YamlValue key) {
        YamlValue all = document.get(section);
        if (!all.has(key.text())) {
            throw key.fault(InputQuoting.quoted(key.text()) + " is not declared: "
                    + InputQuoting.advice(key.text(), all.entries().keySet(), "add it under the top-level key " + section));
        }
        budget.spend(all.get(key.text()).without("content").without(MureExtension.KEY));
        return all.get(key.text());
    }

    /** Warns about settings of external objects, which have no effect. */
    void warnOfExternals(String section) {
        document.get(section).parts().stream().filter(StackNamespace::isExternal)
                .flatMap(declaration -> declaration.without("external").without("name").without("driver").parts()
                        .stream())
                .forEach(value -> warnings.noEffect(value, "what is external is used as it is"
                        + (value.place().key().equals("internal") && Scalars.truth(value)
                                ? ": unless the network was created as internal, its containers reach the outside"
                                : "")));
    }

    /** Returns the name of a declared object in the cluster. */
    String name(String key, YamlValue declaration) {
        return declaration.get("name").textOr(isExternal(declaration) ? key : stack + '_' + key);
    }

    String serviceName(String key) {
        return document.get("services").get(key).get(MureExtension.KEY).get("name").textOr(stack + '_' + key);
    }

    /** Returns the value with the stack's label added to its {@code labels}. */
    YamlValue labelled(YamlValue owner) {
        return owner.with("labels", owner.get("labels").with(StackLabel.KEY, stack));
    }
}
