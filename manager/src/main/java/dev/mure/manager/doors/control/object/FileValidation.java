package dev.mure.manager.doors.control.object;

import com.google.protobuf.ByteString;
import dev.mure.manager.doors.api.RequestChecks;
import dev.mure.manager.replication.leader.Refusal;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.node.template.TaskTemplate;
import dev.mure.node.template.TemplateFault;
import dev.mure.spec.SpecLimits;
import dev.mure.spec.SpecValidation;
import dev.mure.v1.FileVersion;
import dev.mure.v1.NamedObject.KindCase;
import java.util.regex.Pattern;

/** Checks secrets and configs before they are kept. No message tells what is in them. */
final class FileValidation {

    private static final Pattern NAME = Pattern.compile("[a-zA-Z0-9](?:[a-zA-Z0-9_.-]{0,62}[a-zA-Z0-9])?");

    private FileValidation() {}

    static void checkName(KindCase kind, String name) throws Refusal {
        RequestChecks.require(NAME.matcher(name).matches(), FileReference.word(kind) + ": "
                + SpecValidation.quoted(name)
                + " is not a valid name: use 1 to 64 letters, digits and -_., first and last a letter or digit");
    }

    static void check(KindCase kind, String name, FileVersion version) throws Refusal {
        checkData(kind, name, version.getData());
        String driver = version.getTemplateDriver();
        if (!driver.isEmpty()) {
            RequestChecks.require(driver.equals(TaskTemplate.DRIVER), "template-driver: "
                    + SpecValidation.quoted(driver) + " is not known: the only one is " + TaskTemplate.DRIVER);
            checkTemplate(kind, FileReference.word(kind) + " " + name, version.getData());
        }
    }

    private static void checkTemplate(KindCase kind, String what, ByteString data) throws Refusal {
        RequestChecks.require(data.isValidUtf8(), what + " is no text in UTF-8, so it can't be a template");
        try {
            TaskTemplate _ = TaskTemplate.parse(data.toStringUtf8());
        } catch (TemplateFault fault) {
            throw new Refusal(Refusal.Kind.INVALID, what + " is no valid template: line " + fault.line()
                    + (kind == KindCase.SECRET ? " can't be read" : ": " + fault.getMessage()));
        }
    }

    private static void checkData(KindCase kind, String name, ByteString data) throws Refusal {
        int most = kind == KindCase.SECRET ? SpecLimits.SECRET_BYTES : SpecLimits.CONFIG_BYTES;
        RequestChecks.require(!data.isEmpty() && data.size() <= most, FileReference.word(kind) + " " + name + " has "
                + data.size() + " bytes: it must have at least 1 and at most " + most);
    }
}
