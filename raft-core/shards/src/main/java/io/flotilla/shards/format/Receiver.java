package io.flotilla.shards.format;

/**
 * The state of a receiving group, which a relay records before it reads the messages for that group.
 *
 * @param repairs the group's repair count
 * @param fence the position of the group's last batch of release records
 * @param served the hashes for which it takes messages, as a set; empty unless it is reconciled and has format 3
 * @param version a lower bound of the application version that the group requires
 */
public record Receiver(int repairs, long fence, Ranges served, int version) {
    public static Receiver of(ShardState state, int repairs, long fence, int version) {
        boolean ready = state.isFormat3() && repairs == state.reconciledRepairs;
        return new Receiver(Math.max(0, repairs), fence, ready ? state.owned : Ranges.EMPTY, version);
    }

    public static Receiver read(Wire.Reader in) {
        return new Receiver(in.count(), in.number(), Ranges.read(in), in.count());
    }

    public Wire.Writer write(Wire.Writer out) {
        served.write(out.number(repairs).number(fence));
        return out.number(version);
    }

    public boolean serves(long hash) {
        return served.at(hash) == Ranges.IN;
    }

    public Receiver withVersion(int required) {
        return new Receiver(repairs, fence, served, required);
    }
}
