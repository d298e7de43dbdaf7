package dev.mure.spec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.TextFormat;
import dev.mure.spec.host.HostAccess;
import dev.mure.v1.ServiceSpec;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LifecycleHooksTest {
    private static ServiceSpec spec(String hooks) throws TextFormat.ParseException {
        return TextFormat.parse("name: 'web' task { container { image: 'web:1' } " + hooks + " }", ServiceSpec.class);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
            pre_stop { }                                     | pre-stop: the command is missing
            pre_stop { command: 'a' } pre_stop { command: '' } | pre-stop: hook 2: the command is missing
            pre_stop { command: 'a' dir: 'data' }            | "data" must be an absolute path
            pre_stop { command: 'a' env: 'A' }               | "A" is not of the form KEY=value
            pre_stop { command: 'a\\0' }                     | NUL
            """)
    void rejectsInvalidHooks(String hooks, String message) {
        assertThatThrownBy(() -> SpecValidation.check(spec(hooks))).isInstanceOf(InvalidSpecException.class)
                .hasMessageContaining(message);
    }

    @Test
    void warnsThatNoShellRunsAHook() throws Exception {
        assertThat(SpecValidation.warnings(spec("pre_stop { command: ['a', '&&', 'b'] }"))).singleElement().asString()
                .contains("\"&&\" is only an argument", "sh -c");
        assertThat(SpecValidation.warnings(spec("pre_stop { command: ['sh', '-c', 'a && b'] }"))).isEmpty();
    }

    @Test
    void aPrivilegedHookNeedsHostAccess() throws Exception {
        ServiceSpec privileged = spec("pre_stop { command: 'a' user: 'root' privileged: true }");

        assertThat(HostAccess.settings(privileged.getTask())).containsExactly("privileged in pre_stop");
        assertThat(HostAccess.essentialSettings(privileged.getTask())).containsExactly("privileged in pre_stop");
        assertThat(HostAccess.removeFrom(privileged)).isEqualTo(spec("pre_stop { command: 'a' user: 'root' }"));
    }

    @Test
    void showsHooksOnOneLineInAPlan() throws Exception {
        ServiceSpec changed = spec("pre_stop { command: ['sh', '-c', 'a b'] } pre_stop { command: 'c' user: 'root' }");

        assertThat(SpecDifference.of(spec(""), changed)).map(SpecDifference::format)
                .containsExactly("pre-stop: (none) -> [sh -c 'a b'] [c (user root)]");
    }
}
