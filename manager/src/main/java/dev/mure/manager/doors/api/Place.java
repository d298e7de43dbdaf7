package dev.mure.manager.doors.api;

import dev.mure.manager.replication.leader.Refusal;
import dev.mure.spec.SpecValidation;
import dev.mure.v1.Task;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Base64;
import java.util.Comparator;

/**
 * Where an element stands in a list that clients get: by name, then id; tasks by those of their service, then slot, the newest first. It
 * depends on the element alone, so a list goes on behind it whatever has come or gone meanwhile.
 *
 * @param created the larger the newer
 */
public record Place(String name, String id, int slot, long created, String taskId) implements Comparable<Place> {

    /** Tasks without a service come last. */
    private static final Comparator<Place> ORDER = Comparator.comparing((Place place) -> place.id().isEmpty())
            .thenComparing(Place::name)
            .thenComparing(Place::id)
            .thenComparingInt(Place::slot)
            .thenComparing(Place::created, Comparator.reverseOrder())
            .thenComparing(Place::taskId);

    public static Place of(String name, String id) {
        return new Place(name, id, 0, 0, "");
    }

    /** That of a task of this service. */
    public Place task(Task task) {
        return new Place(name, id, task.getSlot(), task.getMeta().getCreatedVersion(), task.getId());
    }

    @Override
    public int compareTo(Place other) {
        return ORDER.compare(this, other);
    }

    /** As clients hand it back. */
    String token() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (DataOutputStream out = new DataOutputStream(bytes)) {
            out.writeUTF(name);
            out.writeUTF(id);
            out.writeInt(slot);
            out.writeLong(created);
            out.writeUTF(taskId);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes.toByteArray());
    }

    static Place parse(String token) throws Refusal {
        try (DataInputStream in =
                new DataInputStream(new ByteArrayInputStream(Base64.getUrlDecoder().decode(token)))) {
            return new Place(in.readUTF(), in.readUTF(), in.readInt(), in.readLong(), in.readUTF());
        } catch (IOException | IllegalArgumentException e) {
            throw new Refusal(Refusal.Kind.INVALID, "page_token: " + SpecValidation.quoted(token)
                    + " is none: give the next_page_token of the page before, or nothing for the first");
        }
    }
}
