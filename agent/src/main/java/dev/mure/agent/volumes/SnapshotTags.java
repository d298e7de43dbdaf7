package dev.mure.agent.volumes;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.mure.features.ProtoTime;
import dev.mure.v1.VolumeSnapshot;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;

/** Stores what Mure knows about a snapshot in restic's tags. */
final class SnapshotTags {

    private static final String SIZE = "size=";
    private static final String SERIES = "series=";
    private static final String MOMENT = "moment=";
    private static final String GROUP = "group=";
    private static final String JOINED = "joined=";
    private static final String VOLUME_NAME = "[\\w.-]{1,255}";
    private static final String MANUAL = "manual";
    private static final String UNPAUSED = "unpaused";
    private static final String BEFORE_FAILED = "before-failed";
    private static final String STARTED_EMPTY = "started-empty";

    private SnapshotTags() {}

    static List<String> of(VolumeSnapshot snapshot) {
        List<String> tags = new ArrayList<>(List.of(SIZE + snapshot.getSizeBytes(), SERIES + snapshot.getSeries()));
        if (snapshot.getManual()) {
            tags.add(MANUAL);
        }
        if (snapshot.getUnpaused()) {
            tags.add(UNPAUSED);
        }
        if (snapshot.getBeforeFailed()) {
            tags.add(BEFORE_FAILED);
        }
        if (snapshot.getStartedEmpty()) {
            tags.add(STARTED_EMPTY);
        }
        if (!snapshot.getMoment().isEmpty()) {
            tags.add(MOMENT + snapshot.getMoment());
        }
        snapshot.getGroupVolumesList().forEach(volume -> tags.add(GROUP + volume));
        snapshot.getJoinedVolumesList().forEach(volume -> tags.add(JOINED + volume));
        return tags;
    }

    /** Reads an element of the output of {@code restic snapshots --json}. */
    static VolumeSnapshot.Builder parse(JsonObject json) {
        List<String> tags = json.get("tags") instanceof JsonArray array
                ? array.asList().stream().map(JsonElement::getAsString).toList()
                : List.of();
        VolumeSnapshot.Builder snapshot = VolumeSnapshot.newBuilder()
                .setId(json.get("id").getAsString())
                .setTime(ProtoTime.toTimestamp(OffsetDateTime.parse(json.get("time").getAsString()).toInstant()))
                .setManual(tags.contains(MANUAL))
                .setUnpaused(tags.contains(UNPAUSED))
                .setBeforeFailed(tags.contains(BEFORE_FAILED))
                .setStartedEmpty(tags.contains(STARTED_EMPTY));
        for (String tag : tags) {
            if (tag.matches(SIZE + "[0-9]{1,18}")) {
                snapshot.setSizeBytes(Long.parseLong(tag.substring(SIZE.length())));
            } else if (tag.matches(SERIES + "[\\w-]{1,100}")) {
                snapshot.setSeries(tag.substring(SERIES.length()));
            } else if (tag.matches(MOMENT + "[\\w-]{1,100}")) {
                snapshot.setMoment(tag.substring(MOMENT.length()));
            } else if (tag.matches(GROUP + VOLUME_NAME)) {
                snapshot.addGroupVolumes(tag.substring(GROUP.length()));
            } else if (tag.matches(JOINED + VOLUME_NAME)) {
                snapshot.addJoinedVolumes(tag.substring(JOINED.length()));
            }
        }
        return snapshot;
    }
}
