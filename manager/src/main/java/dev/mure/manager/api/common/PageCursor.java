package dev.mure.manager.api.common;

import com.google.common.collect.ComparisonChain;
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

/**
 * The position of an element in a paginated list. Elements are ordered by name, then id; tasks by their service's name
 * and id, then by slot, newest first. The position depends only on the element, so pagination resumes after it
 * regardless of concurrent additions and removals.
 *
 * @param createdVersion larger for newer tasks
 */
public record PageCursor(String name, String id, int slot, long createdVersion,
        String taskId) implements Comparable<PageCursor> {

    public static PageCursor of(String name, String id) {
        return new PageCursor(name, id, 0, 0, "");
    }

    /** Returns the cursor of a task of this service. */
    public PageCursor forTask(Task task) {
        return new PageCursor(name, id, task.getSlot(), task.getMeta().getCreatedVersion(), task.getId());
    }

    /** Tasks without a service sort last. */
    @Override
    public int compareTo(PageCursor other) {
        // Unlike a chain of comparators, this is inlined. Each page of a list sorts all remaining elements.
        return ComparisonChain.start()
                .compareFalseFirst(id.isEmpty(), other.id.isEmpty())
                .compare(name, other.name)
                .compare(id, other.id)
                .compare(slot, other.slot)
                .compare(other.createdVersion, createdVersion)
                .compare(taskId, other.taskId)
                .result();
    }

    /** Encodes the cursor as the page token that clients send back. */
    String toToken() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (DataOutputStream out = new DataOutputStream(bytes)) {
            out.writeUTF(name);
            out.writeUTF(id);
            out.writeInt(slot);
            out.writeLong(createdVersion);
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
            throw new RejectedException(RejectedException.Kind.INVALID, "page_token: " + SpecValidation.quote(token)
                    + " is invalid: use the next_page_token of the previous page, or omit it for the first page");
        }
    }
}
