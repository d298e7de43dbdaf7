package dev.mure.node.template;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TemplateTest {
    private static final Map<String, Object> DATA =
            Map.of("ID", "abcdef", "Name", "redis", "Count", 3, "Empty", "", "Spec",
                    Map.of("Image", "redis:3.0.6", "Args", List.of("a", "b")));

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', value = {
        "{{.ID}}|abcdef",
        "{{ .ID }} is {{.Name}}|abcdef is redis",
        "{{.Spec.Image}}|redis:3.0.6",
        "{{json .Spec.Args}}|[\"a\",\"b\"]",
        "{{json .Nothing}}|null",
        "{{.Nothing}}|<no value>",
        "{{.Nothing.At.All}}|<no value>",
        "{{.Count}}|3",
        "{{upper .Name}}{{lower \"ABC\"}}{{title .Name}}|REDISabcRedis",
        "{{truncate .ID 3}}|abc",
        "{{truncate .ID 30}}|abcdef",
        "<{{pad .ID 1 2}}>|< abcdef  >",
        "{{join .Spec.Args \", \"}}|a, b",
        "{{json \"x\"}}|\"x\""
    })
    void rendersFieldsAndFunctions(String template, String text) {
        assertThat(Template.parse(template).render(DATA)).isEqualTo(text);
    }

    /** The expected values are Docker's output for the same template and data. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', value = {
        "{{if .Leader}}yes{{else}}no{{end}}|no",
        "{{if .Args}}{{len .Args}}{{end}}|2",
        "{{if eq .State \"a\"}}1{{else if eq .State \"paused\" \"b\"}}2{{else}}3{{end}}|2",
        "{{if and .Status .Status.State}}there{{else}}absent{{end}}|absent",
        "{{if or .Leader (gt .Count 2)}}many{{end}}|many",
        "{{if not .Leader}}follower{{end}}|follower",
        "{{range .Args}}<{{.}}>{{end}}|<a><b>",
        "{{range $i, $a := .Args}}{{$i}}={{$a}} {{$.State}};{{end}}|0=a paused;1=b paused;",
        "{{range .None}}x{{else}}none{{end}}|none",
        "{{range $key, $value := .Labels}}{{$key}}:{{$value}}{{end}}|com.x:y",
        "{{range .Ports}}{{.Target}}/{{end}}|80/443/",
        "{{with .Args}}{{index . 1}}{{end}}{{with .None}}x{{end}}|b",
        "{{index .Labels \"com.x\"}}{{index .Labels \"none\"}}|y",
        "{{(index .Ports 0).Target}}|80",
        "{{printf \"%-4s%03d %q %.2f%%\" .State .Count .State 0.5}}|paused003 \"paused\" 0.50%",
        "{{.Count PIPE printf \"%v times\"}}|3 times",
        "{{$n := len .Args}}{{if eq $n 2}}{{$n = 5}}{{end}}{{$n}}|5",
        "a {{- .Count -}} b{{/* }} */}}|a3b",
        "{{.Delay}} {{json .Delay}} {{if .NoDelay}}x{{end}}{{.NoDelay}}|1m30s 90000000000 0s",
        "{{.Leader}} {{.Status.Leader}} {{.Status.State}} {{json .Status}}|false false <no value> null",
        "{{print .State .Count}}{{println .State .Count}}|~paused3paused 3\n~",
        "{{json `a\"b`}}|\"a\\\"b\""
    })
    void rendersLikeGo(String template, String text) {
        TemplateObject document = new TemplateObject().put("State", "paused").put("Count", 3)
                .put("Args", List.of("a", "b"))
                .put("Labels", Map.of("com.x", "y")).put("Delay", Duration.ofSeconds(90))
                .put("Ports", List.of(new TemplateObject().put("Target", 80), new TemplateObject().put("Target", 443)))
                .putOmitted("NoDelay", Duration.ZERO).putOmitted("Leader", false).putOmitted("None", null)
                .putOmittedObject("Status", new TemplateObject().put("State", "?").putOmitted("Leader", false));

        assertThat(Template.parse(template.replace("PIPE", "|")).render(document)).isEqualTo(text.replace("\\n", "\n"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', value = {
        "{{.Nmae}}|no field .Nmae (there are: .Name, .Spec)",
        "{{json .Spec.Delya}}|no field .Delya (there are: .Delay)",
        "{{.Name.Leader}}|no field .Leader in \"redis\"",
        "{{if eq .Name 3}}x{{end}}|'eq' can't compare redis with 3",
        "{{range .Name}}x{{end}}|'range' can't iterate over redis",
        "{{$x}}|no variable $x"
    })
    void rejectsTemplatesThatDoNotMatchTheData(String template, String message) {
        TemplateObject document = new TemplateObject().put("Name", "redis").putOmittedObject("Spec",
                new TemplateObject().put("Delay", 1));

        assertThatIllegalArgumentException().isThrownBy(() -> Template.parse(template).render(document))
                .withMessage(message);
    }

    @Test
    void supportsPipelines() {
        assertThat(Template.parse("{{.Name | upper | json}}").render(DATA)).isEqualTo("\"REDIS\"");
        assertThat(Template.parse("{{split \"a=b\" \"=\" | json}}").render(DATA)).isEqualTo("[\"a\",\"b\"]");
    }

    @Test
    void readsBackslashTAsATab() {
        assertThat(Template.parse("{{.ID}}\\t{{.Name}}").render(DATA)).isEqualTo("abcdef\tredis");
    }

    @Test
    void rendersTheRootObject() {
        assertThat(Template.parse("{{json .}}").render(Map.of("a", 1))).isEqualTo("{\"a\":1}");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', value = {
        "{{.ID|'{{' without '}}'",
        "{{}}|an empty action",
        "{{range .X}}|'range' without '{{end}}'",
        "{{if .X}}{{else}}{{else}}{{end}}|'if' has more than one else",
        "{{.X}}{{end}}|'{{end}}' without an if, with or range before it",
        "{{frob .X}}|unknown function 'frob' (there are: and, eq, ge, gt, index, join, json, le, len, lower, lt, ne, not, or, pad, print, printf, println, split, title, truncate, upper)",
        "{{json (.X}}|'(' without ')'",
        "{{.A .B}}|'.A' is not a function",
        "{{json x}}|'x' is neither a field (.Name) nor a string nor a number",
        "{{json \"x}}|'{{' without '}}'",
        "{{.A..B}}|'.A..B' is not a field"
    })
    void reportsSyntaxErrors(String template, String message) {
        assertThatIllegalArgumentException().isThrownBy(() -> Template.parse(template)).withMessage(message);
    }

    @Test
    void reportsMissingOrInvalidArguments() {
        assertThatIllegalArgumentException().isThrownBy(() -> Template.parse("{{truncate .ID}}").render(DATA))
                .withMessage("'truncate' needs more arguments");
        assertThatIllegalArgumentException().isThrownBy(() -> Template.parse("{{truncate .ID .Name}}").render(DATA))
                .withMessage("'truncate' needs a number from 0 to 1000");
    }
}
