package dev.mure.cli;

import dev.mure.cli.command.FlagSpecs;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Help;
import picocli.CommandLine.Help.Ansi.IStyle;
import picocli.CommandLine.Help.Ansi.Text;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Renders help with the flags in groups, and shows a boolean flag as {@code --flag} even though it also accepts
 * {@code --flag=false}.
 */
final class HelpText extends Help {
    HelpText(CommandSpec spec, ColorScheme colorScheme) {
        super(spec, colorScheme);
    }

    /** Lists ungrouped flags first. */
    @Override
    public String optionList() {
        Map<String, List<OptionSpec>> groups = new LinkedHashMap<>();
        groups.put("", new ArrayList<>());
        for (OptionSpec option : commandSpec().options()) {
            String group = option.descriptionKey();
            groups.computeIfAbsent(group == null ? "" : group, _ -> new ArrayList<>()).add(option);
        }
        StringBuilder text = new StringBuilder();
        groups.forEach((heading, options) -> {
            options.sort(createShortOptionNameComparator());
            Layout layout = createDefaultLayout();
            layout.addOptions(options, parameterLabelRenderer());
            text.append(heading.isEmpty() ? "" : "\n" + heading + ":\n").append(layout);
        });
        return text.toString();
    }

    @Override
    public IParamLabelRenderer parameterLabelRenderer() {
        IParamLabelRenderer defaultRenderer = super.parameterLabelRenderer();
        return new IParamLabelRenderer() {
            @Override
            public Text renderParameterLabel(ArgSpec option, Ansi ansi, List<IStyle> styles) {
                return !FlagSpecs.needsValue(option)
                        ? Ansi.OFF.text("")
                        : defaultRenderer.renderParameterLabel(option, ansi, styles);
            }

            @Override
            public String separator() {
                return defaultRenderer.separator();
            }
        };
    }
}
