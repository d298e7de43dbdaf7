package dev.mure.cli.command.service.flags;

import dev.mure.cli.command.Flags;
import dev.mure.cli.command.ListFlags;
import dev.mure.cli.process.CliEnvironment;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** Applies flag changes to placement constraints. */
final class ConstraintEdits implements ListFlags.Rule<String> {
    private static final List<String> KEYS =
            List.of("node.id", "node.hostname", "node.ip", "node.role", "node.platform.os", "node.platform.arch");
    private static final String EXPECTED =
            "KEY==VALUE or KEY!=VALUE with the key node.labels.LABEL, engine.labels.LABEL, " + String.join(", ", KEYS);

    /** Returns the changed constraints, sorted. An existing constraint is not added again. */
    @Override
    public List<String> change(List<String> constraints, List<String> removed, List<String> added, String removeFlag,
            String addFlag, CliEnvironment environment) {
        List<String> result = new ArrayList<>(constraints);
        for (String constraint : removed) {
            int index = indexOf(constraint, result);
            if (index >= 0) {
                result.remove(index);
            }
        }
        for (String constraint : added) {
            String validated = validate(addFlag, constraint.strip());
            if (indexOf(validated, result) < 0) {
                result.add(validated);
            }
        }
        Collections.sort(result);
        return result;
    }

    @Override
    public boolean matchesAny(List<String> constraints, String removed, String removeFlag) {
        return indexOf(removed, constraints) >= 0;
    }

    @Override
    public List<String> names(List<String> constraints) {
        return constraints;
    }

    /** Returns the index of a constraint, ignoring whitespace around its operator; -1 if it is absent. */
    private static int indexOf(String constraint, List<String> constraints) {
        String normalized = normalize(constraint);
        for (int i = 0; i < constraints.size(); i++) {
            if (normalize(constraints.get(i)).equals(normalized)) {
                return i;
            }
        }
        return -1;
    }

    private static String validate(String flag, String constraint) {
        int operator = operatorIndex(constraint);
        String key = operator < 0 ? "" : constraint.substring(0, operator).strip();
        String value = operator < 0 ? "" : constraint.substring(operator + 2).strip();
        if (key.isEmpty() || value.isEmpty()) {
            throw Flags.invalid(flag, constraint, EXPECTED);
        }
        return constraint;
    }

    private static String normalize(String constraint) {
        int operator = operatorIndex(constraint);
        return operator < 0
                ? constraint.strip()
                : constraint.substring(0, operator).strip() + constraint.substring(operator, operator + 2)
                        + constraint.substring(operator + 2).strip();
    }

    /** Returns the index of the first operator; -1 if there is none. */
    private static int operatorIndex(String constraint) {
        int equal = constraint.indexOf("==");
        int notEqual = constraint.indexOf("!=");
        return equal < 0 || (notEqual >= 0 && notEqual < equal) ? notEqual : equal;
    }
}
