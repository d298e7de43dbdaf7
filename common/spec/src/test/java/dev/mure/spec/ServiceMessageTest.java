package dev.mure.spec;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ServiceMessageTest {

    @Test
    void writesTheFormThatThePreviousReleaseReads() {
        assertThat(ServiceMessage.about("web", ServiceMessage.aboutPorts(ServiceMessage.port(80) + " is taken")))
                .isEqualTo("service web: publish: port 80 is taken");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            service web: port 80 is odd               | ''             | '' | port 80 is odd
            service web: publish: no port is free     | endpoint.ports | '' | no port is free
            service web: publish: port 80/udp is used | endpoint.ports | 80 | port 80/udp is used
            """)
    void readsTheFormThatThePreviousReleaseWrites(String message, String field, String entry, String text) {
        assertThat(ServiceMessage.parse(message)).hasValue(
                new ServiceMessage(new SpecProblem.Location(SpecProblem.Kind.SERVICE, "web", field, entry), text));
    }

    @Test
    void aSentenceThatBeginsWithAServiceHasNoLocation() {
        assertThat(ServiceMessage.parse("service web is held: try again")).isEmpty();
    }
}
