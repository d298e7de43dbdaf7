package dev.mure.spec;

import dev.mure.v1.BindOptions;
import dev.mure.v1.Mount;
import dev.mure.v1.TmpfsOptions;
import dev.mure.v1.VolumeDriver;
import dev.mure.v1.VolumeOptions;

/**
 * Applies defaults to a mount and normalizes it. Equivalent mounts must be equal, otherwise an update would replace
 * tasks needlessly.
 */
final class MountDefaults {

    private MountDefaults() {}

    static Mount complete(Mount mount) {
        Mount.Builder full = mount.toBuilder();
        if (mount.getType() == Mount.Type.TYPE_UNSPECIFIED) {
            full.setType(Mount.Type.VOLUME);
        }
        VolumeOptions volume = complete(mount.getVolumeOptions());
        if (volume.equals(VolumeOptions.getDefaultInstance())) {
            full.clearVolumeOptions();
        } else {
            full.setVolumeOptions(volume);
        }
        if (mount.getBindOptions().equals(BindOptions.getDefaultInstance())) {
            full.clearBindOptions();
        }
        if (mount.getTmpfsOptions().equals(TmpfsOptions.getDefaultInstance())) {
            full.clearTmpfsOptions();
        }
        return full.build();
    }

    private static VolumeOptions complete(VolumeOptions options) {
        VolumeOptions.Builder full = options.toBuilder();
        full.clearLabels().addAllLabels(SpecDefaults.sorted(options.getLabelsList()));
        VolumeDriver driver = options.getDriverConfig();
        if (driver.equals(VolumeDriver.getDefaultInstance())) {
            full.clearDriverConfig();
        } else {
            full.getDriverConfigBuilder().clearOptions().addAllOptions(SpecDefaults.sorted(driver.getOptionsList()));
        }
        return full.build();
    }
}
