package io.flotilla.example.jobs;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;

/**
 * A job in a tenant's queue.
 *
 * @param id unique within the tenant; later jobs have higher ids
 * @param deliveries how often the job has been claimed
 */
public record Job(long id, int deliveries, String payload) {
    void write(DataOutput out) throws IOException {
        out.writeLong(id);
        out.writeInt(deliveries);
        out.writeUTF(payload);
    }

    static Job read(DataInput in) throws IOException {
        return new Job(in.readLong(), in.readInt(), in.readUTF());
    }
}
