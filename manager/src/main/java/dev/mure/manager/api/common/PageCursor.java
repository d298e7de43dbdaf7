package dev.mure.manager.api.common;

import dev.mure.manager.replication.leader.RejectedException;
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
public record PageCursor(String name, String id, int slot, long created, String taskId) implements Comparable<PageCursor> {

    /** Tasks without a service come last. */
    private static final Comparator<PageCursor> ORDER = Comparator.comparing((PageCursor place) -> place.id().isEmpty())
            .thenComparing(PageCursor::name)
            .thenComparing(PageCursor::id)
            .thenComparingInt(PageCursor::slot)
            .thenComparing(PageCursor::created, Comparator.reverseOrder())
            .thenComparing(PageCursor::taskId);

    public static PageCursor of(String name, String id) {
        return new PageCursor(name, id, 0, 0, "");
    }

    /** That of a task of this service. */
    public PageCursor task(Task task) {
        return new PageCursor(name, id, task.getSlot(), task.getMeta().getCreatedVersion(), task.getId());
    }

    @Override
    public int compareTo(PageCursor other) {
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

    static PageCursor parse(String token) throws RejectedException {
        try (DataInputStream in =
                new DataInputStream(new ByteArrayInputStream(Base64.getUrlDecoder().decode(token)))) {
            return new PageCursor(in.readUTF(), in.readUTF(), in.readInt(), in.readLong(), in.readUTF());
        } catch (IOException | IllegalArgumentException e) {
            throw new RejectedException(RejectedException.Kind.INVALID, "page_token: " + SpecValidation.quoted(token)
                    + " is none: give the next_page_token of the page before, or nothing for the first");
        }
    }
}
