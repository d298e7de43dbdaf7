package dev.mure.cli.command.service.flags;

import dev.mure.cli.command.Flags;
import dev.mure.cli.process.CliUsageException;
import dev.mure.docker.text.ByteSize;
import dev.mure.spec.CsvFields;
import dev.mure.v1.BindOptions;
import dev.mure.v1.Label;
import dev.mure.v1.Mount;
import java.util.List;
import java.util.Locale;

/**
 * Parses Docker's mount syntax: {@code type=volume,source=data,target=/data}. The managers validate the combination of
 * options.
 */
final class MountParser {
    private static final int OCTAL = 8;
    private static final String EXPECTED =
            "options such as type=volume,source=data,target=/data (valid keys: type, source, target, readonly,"
                    + " bind-propagation, bind-recursive, bind-create-src, bind-selinux, volume-driver, volume-opt,"
                    + " volume-label, volume-nocopy, volume-subpath, tmpfs-size, tmpfs-mode)";

    private final String flag;
    private final String text;
    private final Mount.Builder mount = Mount.newBuilder().setType(Mount.Type.VOLUME);

    private MountParser(String flag, String text) {
        this.flag = flag;
        this.text = text;
    }

    static Mount parse(String flag, String text) {
        MountParser parser = new MountParser(flag, text);
        for (String field : parser.splitFields()) {
            int equals = field.indexOf('=');
            parser.applyOption(equals < 0 ? field : field.substring(0, equals),
                    equals < 0 ? "" : field.substring(equals + 1), equals < 0);
        }
        if (parser.mount.getTarget().isEmpty()) {
            throw parser.invalid("a target, for example target=/data");
        }
        return parser.mount.build();
    }

    private void applyOption(String key, String value, boolean bare) {
        switch (key) {
            case "readonly", "ro" -> mount.setReadOnly(bare || parseBoolean(value));
            case "volume-nocopy" -> mount.getVolumeOptionsBuilder().setNoCopy(bare || parseBoolean(value));
            case "bind-nonrecursive" -> mount.getBindOptionsBuilder().setNonRecursive(bare || parseBoolean(value));
            case "bind-create-src" -> mount.getBindOptionsBuilder().setCreateMountpoint(bare || parseBoolean(value));
            default -> {
                if (bare) {
                    throw invalid(EXPECTED);
                }
                applyValue(key, value);
            }
        }
    }

    private void applyValue(String key, String value) {
        switch (key) {
            case "type" -> mount.setType(parseType(value));
            case "source", "src" -> mount.setSource(value);
            case "target", "dst", "destination" -> mount.setTarget(value);
            case "bind-propagation" -> mount.getBindOptionsBuilder().setPropagation(parsePropagation(value));
            case "bind-recursive" -> applyRecursive(value);
            case "bind-selinux" -> mount.getBindOptionsBuilder().setSelinux(value);
            case "volume-subpath" -> mount.getVolumeOptionsBuilder().setSubpath(value);
            case "volume-label" -> mount.getVolumeOptionsBuilder().addLabels(parseLabel(value));
            case "volume-driver" -> mount.getVolumeOptionsBuilder().getDriverConfigBuilder().setName(value);
            case "volume-opt" -> mount.getVolumeOptionsBuilder().getDriverConfigBuilder().addOptions(parseLabel(value));
            case "tmpfs-size" -> mount.getTmpfsOptionsBuilder().setSizeBytes(parseSize(value));
            case "tmpfs-mode" -> mount.getTmpfsOptionsBuilder().setMode(parseMode(value));
            default -> throw invalid(EXPECTED);
        }
    }

    private Mount.Type parseType(String value) {
        return switch (value.toLowerCase(Locale.ROOT)) {
            case "volume" -> Mount.Type.VOLUME;
            case "bind" -> Mount.Type.BIND;
            case "tmpfs" -> Mount.Type.TMPFS;
            default -> throw invalid("type=volume, type=bind or type=tmpfs");
        };
    }

    private BindOptions.Propagation parsePropagation(String value) {
        return switch (value.toLowerCase(Locale.ROOT)) {
            case "rprivate" -> BindOptions.Propagation.RPRIVATE;
            case "private" -> BindOptions.Propagation.PRIVATE;
            case "rshared" -> BindOptions.Propagation.RSHARED;
            case "shared" -> BindOptions.Propagation.SHARED;
            case "rslave" -> BindOptions.Propagation.RSLAVE;
            case "slave" -> BindOptions.Propagation.SLAVE;
            default -> throw invalid("bind-propagation=rprivate, private, rshared, shared, rslave or slave");
        };
    }

    private void applyRecursive(String value) {
        BindOptions.Builder options = mount.getBindOptionsBuilder();
        switch (value) {
            case "enabled" -> options.setNonRecursive(false);
            case "disabled" -> options.setNonRecursive(true);
            case "writable" -> options.setReadOnlyNonRecursive(true);
            case "readonly" -> options.setReadOnlyForceRecursive(true);
            default -> throw invalid("bind-recursive=enabled, disabled, writable or readonly");
        }
    }

    private Label parseLabel(String value) {
        int equals = value.indexOf('=');
        String key = equals < 0 ? value : value.substring(0, equals);
        if (key.isEmpty()) {
            throw invalid("KEY=VALUE after volume-label= and volume-opt=");
        }
        return Label.newBuilder().setKey(key).setValue(equals < 0 ? "" : value.substring(equals + 1)).build();
    }

    private long parseSize(String value) {
        try {
            return ByteSize.parse(value);
        } catch (IllegalArgumentException e) {
            throw invalid("tmpfs-size=" + ByteSize.EXPECTED);
        }
    }

    private int parseMode(String value) {
        try {
            return Integer.parseUnsignedInt(value, OCTAL);
        } catch (NumberFormatException e) {
            throw invalid("tmpfs-mode= with an octal number such as 1777");
        }
    }

    /** Parses a boolean with the spellings that Go accepts. */
    private boolean parseBoolean(String value) {
        return switch (value) {
            case "1", "t", "T", "true", "TRUE", "True" -> true;
            case "0", "f", "F", "false", "FALSE", "False" -> false;
            default -> throw invalid("true or false after readonly=, volume-nocopy= and bind-create-src=");
        };
    }

    private CliUsageException invalid(String expected) {
        return Flags.invalid(flag, text, expected);
    }

    private List<String> splitFields() {
        try {
            return CsvFields.split(text);
        } catch (IllegalArgumentException e) {
            throw invalid(String.valueOf(e.getMessage()));
        }
    }
}
