package dev.mure.compose;

import com.google.protobuf.Descriptors.Descriptor;
import dev.mure.docker.StackLabel;

/** A stack's name with the networks, volumes, secrets and configs that its document declares: what the short names in services mean. */
record Namespace(String stack, Value document, Warnings warnings, Budget budget) {

    Namespace(String stack, Value document, Warnings warnings) {
        this(stack, document, warnings, new Budget());
    }

    /** The top-level form of one of them. As with Docker, what a later file declares takes the place of the earlier declaration. */
    static Form declarations(Keys keys) {
        Keys old = new Keys().key("name", Forms.TEXT);
        return Forms.named(keys.after((value, source) -> {
            if (!value.get("external").isMapping()) {
                return value;
            }
            Value name = old.read(value.get("external"), source).get("name");
            return (name.isGiven() ? value.with("name", name) : value).with("external", "true");
        }).merged((_, later) -> later));
    }

    /** The keys that all declarations have. */
    static Keys declaration(Descriptor type) {
        return new Keys(type).key("name", Forms.TEXT).key("external", Forms.TRUTH).fields("labels");
    }

    static boolean isExternal(Value declaration) {
        return Scalars.truth(declaration.get("external"));
    }

    /** The declaration that a service refers to. */
    Value declared(String section, Value key) {
        Value all = document.get(section);
        if (!all.has(key.text())) {
            throw key.fault(Wording.quoted(key.text()) + " is not declared: "
                    + Wording.advice(key.text(), all.entries().keySet(), "add it under the top-level key " + section));
        }
        budget.spend(all.get(key.text()).without("content").without(Extension.KEY));
        return all.get(key.text());
    }

    /** Names what declarations say in vain. */
    void warnOfExternals(String section) {
        document.get(section).parts().stream().filter(Namespace::isExternal)
                .flatMap(declaration -> declaration.without("external").without("name").without("driver").parts()
                        .stream())
                .forEach(value -> warnings.noEffect(value, "what is external is used as it is"
                        + (value.place().key().equals("internal") && Scalars.truth(value)
                                ? ": unless the network was created as internal, its containers reach the outside"
                                : "")));
    }

    /** Its name in the cluster. */
    String name(String key, Value declaration) {
        return declaration.get("name").textOr(isExternal(declaration) ? key : stack + '_' + key);
    }

    String serviceName(String key) {
        return document.get("services").get(key).get(Extension.KEY).get("name").textOr(stack + '_' + key);
    }

    /** With the stack's label among its {@code labels}. */
    Value labelled(Value owner) {
        return owner.with("labels", owner.get("labels").with(StackLabel.KEY, stack));
    }
}
