package dev.mure.agent.runtime.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EndpointPortsTest {

    /** The allocator returns the free ports 20001, 20002 and so on. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', nullValues = "-", textBlock = """
            -      | -                     | {}                       | {}
            80     | -                     | {80=20001}               | {PORT=20001}
            80     | PORT=8080             | {80=8080}                | {}
            80     | PORT=none             | {80=20001}               | {}
            80     | PORT=65536            | {80=20001}               | {}
            80     | PORT_80=8080          | {80=20001}               | {PORT=20001}
            80 443 | -                     | {80=20001, 443=20002}    | {PORT=20001, PORT_80=20001, PORT_443=20002}
            80 443 | PORT_443=8443         | {80=20001, 443=8443}     | {PORT=20001, PORT_80=20001}
            80 443 | PORT=8080             | {80=8080, 443=20001}     | {PORT_80=8080, PORT_443=20001}
            80 443 | PORT=1 PORT_80=8080   | {80=8080, 443=20001}     | {PORT_443=20001}
            """)
    void userSetPortVariablesTakePrecedence(String targets, String environment, String expectedPorts,
            String expectedVariables) {
        AtomicInteger lastPort = new AtomicInteger(20_000);
        Map<String, String> userVariables = new LinkedHashMap<>();
        split(environment).forEach(entry -> userVariables.put(entry.split("=", 2)[0], entry.split("=", 2)[1]));
        EndpointPorts chosen =
                EndpointPorts.choose(split(targets).map(Integer::valueOf).toList(), userVariables,
                        lastPort::incrementAndGet);
        assertThat(chosen.own()).hasToString(expectedPorts);
        assertThat(chosen.variables()).hasToString(expectedVariables);
    }

    private static Stream<String> split(String text) {
        return text == null ? Stream.of() : List.of(text.split(" ", -1)).stream();
    }
}
