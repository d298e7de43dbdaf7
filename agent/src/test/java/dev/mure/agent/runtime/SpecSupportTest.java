package dev.mure.agent.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import org.junit.jupiter.api.Test;

class SpecSupportTest {

    @Test
    void rejectsTheUnimplementedFieldsThatAreNotIgnorable() {
        SpecSupport support = SpecSupport.honouring(Set.of("container.image", "container.tty"));

        assertThat(support.unsupported()).contains("container.read_only", "container.groups")
                .doesNotContain("container.tty");
        assertThat(support.ignored()).contains("container.hostname", "resources.limits.nano_cpus")
                .doesNotContain("container.image");
    }
}
