package dev.mure.node.template;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.mure.node.template.TaskTemplate.RenderException;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests secrets and configs that are templates, rendered for each task. */
class TaskTemplateTest {

    private static final TaskTemplate.Task TASK = new TaskTemplate.Task("s1", "web", Map.of("com.x", "y", "team", "a"),
            new TaskTemplate.Node("n1", "host1", "linux", "x86_64"), "t1", "web.2.t1", 2);

    private static final class StubLookup implements TaskTemplate.Lookup {
        @Override
        public Optional<String> variable(String name) {
            return Optional.of("5432").filter(port -> name.equals("PORT"));
        }

        @Override
        public Optional<String> secret(String target) {
            return Optional.of("hunter2").filter(content -> target.equals("db"));
        }

        @Override
        public Optional<String> config(String target) {
            return Optional.of("a=\"1\"").filter(content -> target.equals("/etc/site"));
        }
    }

    private static String render(String template) {
        return TaskTemplate.parse(template).render(TASK, new StubLookup());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', value = {
        "{{.Service.ID}} {{.Service.Name}} {{.Node.ID}} {{.Node.Hostname}}|s1 web n1 host1",
        "{{.Task.ID}} {{.Task.Name}} {{.Task.Slot}}|t1 web.2.t1 2",
        "{{.Node.Platform.OS}}/{{.Node.Platform.Architecture}}|linux/x86_64",
        "{{.Service.Labels.team}} {{index .Service.Labels \"com.x\"}}{{index .Service.Labels \"none\"}}|a y",
        "{{range $k, $v := .Service.Labels}}{{if eq $k \"team\"}}{{$v}}{{end}}{{end}}|a",
        "postgres://app:{{secret \"db\"}}@db:{{env \"PORT\"}}/{{env \"NONE\"}}|postgres://app:hunter2@db:5432/",
        "{\"site\": {{json (config \"/etc/site\")}}}|{\"site\": \"a=\\\"1\\\"\"}",
        "{{join \",\" \"a\" .Task.ID}}|a,t1",
        "a\\tb\\n|a\\tb\\n"
    })
    void rendersLikeDocker(String template, String text) {
        assertThat(render(template)).isEqualTo(text);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', value = {
        "~one\ntwo {{frob}}\n~|2|unknown function 'frob'",
        "{{.Service.Nmae}}|1|no field .Nmae (there are: .ID, .Name, .Labels)",
        "~{{if .Task.Slot}}\n{{.Slot}}{{end}}~|2|no field .Slot (there are: .Service, .Node, .Task)",
        "~\n\n{{.Task.ID~|3|'{{' without '}}'"
    })
    void rejectsInvalidTemplatesAtParseTime(String template, long line, String message) {
        TemplateException exception = catchThrowableOfType(TemplateException.class, () -> TaskTemplate.parse(template));
        assertThat(exception).hasMessageContaining(message);
        assertThat(exception.line()).isEqualTo(line);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', value = {
        "{{secret \"other\"}}|its service has no secret with the target other",
        "{{config (secret \"db\")}}|its service has no config with such a target",
        "{{.Service.Labels.none}}|its service has no such label",
        "{{env}}|'env' needs one name",
        "{{index (secret \"db\") 1}}|a function or field in it does not fit the value that it is used on"
    })
    void reportsMissingValuesWithoutLeakingSecrets(String template, String message) {
        assertThatThrownBy(() -> render(template)).isInstanceOf(RenderException.class).hasMessage(message);
    }

    @ParameterizedTest
    @CsvSource({"'', false", "}}, false", ".Task.ID, false", ".Task.ID}, false", "}.Task.ID}}, false",
        ".Tasks}}, false", ".Task.ID}}, true", "} {{.Node.ID}}, true"})
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void findsAReferenceAfterAMillionBraces(String suffix, boolean templated) {
        assertThat(TaskTemplate.isTemplated("{".repeat(1_000_000) + suffix)).isEqualTo(templated);
    }

    @Test
    void textWithoutActionsIsUnchanged() {
        assertThat(render("a\r\n{ü}\n")).isEqualTo("a\r\n{ü}\n");
    }
}
