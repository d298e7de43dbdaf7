package dev.mure.cli.command.service.flags;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Duration;
import dev.mure.cli.command.FieldFlag;
import dev.mure.cli.command.ListFlags;
import dev.mure.cli.command.policy.PolicyFlags;
import dev.mure.spec.SettingNames;
import dev.mure.v1.HealthProbe;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.Share;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that users can set every field of the service spec, including fields added to the schema later. */
class SpecTableTest {

    private static final String ONLY_UPDATES = "only updates have stages; a rollback goes through";

    /** Fields without a row in {@link SpecTable}, each with how it is set or why it cannot be. */
    private static final Map<String, String> EXEMPT_FIELDS = Map.ofEntries(
            Map.entry("name", "--name of create; it can't be changed"),
            Map.entry("replicated.replicas", "--replicas, which depends on the mode"),
            Map.entry("max_unavailable", "--max-unavailable, which has a word for none"),
            Map.entry("job_timeout", "--job-timeout, which depends on the mode"),
            Map.entry("schedule.cron", "--schedule, which has a word for none"),
            Map.entry("schedule.time_zone", "--schedule-timezone, which needs a schedule"),
            Map.entry("replicated_job.total_completions", "--replicas"),
            Map.entry("replicated_job.max_concurrent", "--max-concurrent, which depends on the mode"),
            Map.entry("task.container.capability_add", "--cap-add, which takes back a --cap-drop"),
            Map.entry("task.container.capability_drop", "--cap-drop, which takes back a --cap-add"),
            Map.entry("task.log_driver.name", "--log-driver, which clears the options of the one before"),
            Map.entry("task.log_driver.options", "--log-opt"),
            Map.entry("task.resources.reservations.pids", "there is a limit only"),
            Map.entry("task.resources.limits.generic_resources", "they are reserved only"),
            Map.entry("task.force_update", "--force counts it up"),
            Map.entry("task.placement.platforms", "Docker's clients fill them in; mure reads them from the image"),
            Map.entry("task.container.image", "an argument of create, --image of update"),
            Map.entry("task.container.pushed_image", "the managers derive it from the image"),
            Map.entry("task.container.args", "arguments of create, --args of update"),
            Map.entry("share_volumes", "--share-volumes, which sets two fields"),
            Map.entry("shared_targets", "--share-volumes, which sets two fields"),
            Map.entry("rollback.shares", ONLY_UPDATES),
            Map.entry("rollback.no_judge", "a rollback is never judged"),
            Map.entry("rollback.canary", ONLY_UPDATES),
            Map.entry("rollback.canary_wait", ONLY_UPDATES),
            Map.entry("rollback.pause_after", ONLY_UPDATES));

    @Test
    void everyFieldHasAFlagOrAnExemption() {
        List<String> covered = new ArrayList<>(EXEMPT_FIELDS.keySet());
        Stream.of(SpecTable.FIELDS, HealthFlags.FIELDS, PolicyFlags.UPDATE.all(), PolicyFlags.ROLLBACK.all())
                .flatMap(List::stream).map(FieldFlag::path)
                .map(path -> path.replaceFirst("\\.probe\\..*", ".probe")).distinct().forEach(covered::add);
        SpecTable.LISTS.stream().map(ListFlags::accessor).map(ListFlags.Accessor::paths).forEach(covered::addAll);

        assertThat(covered).containsExactlyInAnyOrderElementsOf(leaves("", ServiceSpec.getDescriptor()));
    }

    @Test
    void plansNameEverySettingLikeItsFlag() {
        Map<String, String> fields = new HashMap<>(SpecFlags.fields());
        // Both set a probe, whose parts are named separately.
        fields.keySet().removeAll(List.of("--health-http", "--health-tcp"));

        assertThat(fields).allSatisfy((flag, path) -> assertThat("--" + SettingNames.of(path)).isEqualTo(flag));
    }

    private static List<String> leaves(String path, Descriptor type) {
        List<String> leaves = new ArrayList<>();
        for (FieldDescriptor field : type.getFields()) {
            String name = path + field.getName();
            if (field.isRepeated() || field.getJavaType() != FieldDescriptor.JavaType.MESSAGE
                    || List.of(Duration.getDescriptor(), Share.getDescriptor(), HealthProbe.getDescriptor())
                            .contains(field.getMessageType())) {
                leaves.add(name);
            } else {
                leaves.addAll(leaves(name + '.', field.getMessageType()));
            }
        }
        return leaves;
    }
}
