package io.flotilla.shards.format;

import io.flotilla.FlotillaException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.TreeSet;

/**
 * The hosts that have kept their data through a repair of the {@code Registry}. The repair can roll back the list of
 * hosts, so only the operator knows them all.
 *
 * @param repairs the registry's repair count
 * @param hostIds empty until the operator names them, and after the {@code Reconciliation}
 */
public record Survivors(int repairs, List<String> hostIds) {
    /** Keeps the map far below the size of a command. */
    public static final int MAX_BYTES = 65_536;

    public static Survivors unnamed(int repairs) {
        return new Survivors(repairs, List.of());
    }

    /** Returns a sorted copy. */
    public static List<String> requireValid(Collection<String> hostIds) {
        List<String> sorted = List.copyOf(new TreeSet<>(hostIds));
        if (sorted.isEmpty() || sorted.contains("")) {
            throw new FlotillaException.InvalidRequest(
                    "the survivors are " + sorted + "; name at least one, and no empty id");
        }
        ShardLimits.requireWithin(
                "the bytes of the survivors' ids", new Survivors(0, sorted).command().length, MAX_BYTES);
        return sorted;
    }

    public static Survivors read(Wire.Reader in) {
        int repairs = in.count();
        List<String> hostIds = new ArrayList<>();
        for (long left = in.number(0, MAX_BYTES); left > 0; left--) {
            hostIds.add(in.text());
        }
        return new Survivors(repairs, hostIds);
    }

    Wire.Writer write(Wire.Writer out) {
        out.number(repairs).number(hostIds.size());
        hostIds.forEach(out::text);
        return out;
    }

    public byte[] command() {
        return write(Opcode.SURVIVORS.writer()).toBytes();
    }
}
