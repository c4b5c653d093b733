package io.flotilla.host.placement;

import io.flotilla.FlotillaException;
import io.flotilla.placement.PlacementConfig;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Encodes a configuration for the metadata group's log and snapshots, and for each host's cached copy. Big-endian,
 * with strings as in {@link DataOutputStream#writeUTF}. An empty array means that there is no configuration.
 *
 * <pre>
 * u8 format, i64 version, i64 firstGroup, i32 groups, i32 replicas
 * i32 count, then per host: id, address, zone, u8 leaving
 * i32 count, then per pin: i64 group, u8 count, host ids
 * i32 maxMoves, i32 maxMovesPerHost, i32 maxTransfers, i64 replaceAfter in milliseconds
 * only if there are system groups: i32 count, i64 ids. Releases up to 0.7 ignore these
 * </pre>
 */
final class ConfigCodec {
    private static final int FORMAT = 1;
    /** The same layout, for a configuration with the group registry. */
    private static final int REGISTRY_FORMAT = 2;

    private ConfigCodec() {}

    static byte[] encode(PlacementConfig config) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (DataOutputStream out = new DataOutputStream(bytes)) {
            out.writeByte(config.registry() ? REGISTRY_FORMAT : FORMAT);
            out.writeLong(config.version());
            out.writeLong(config.firstGroup());
            out.writeInt(config.groups());
            out.writeInt(config.replicas());
            out.writeInt(config.hosts().size());
            for (Map.Entry<String, PlacementConfig.Host> host : config.hosts().entrySet()) {
                out.writeUTF(host.getKey());
                out.writeUTF(host.getValue().address());
                out.writeUTF(host.getValue().zone());
                out.writeBoolean(host.getValue().leaving());
            }
            out.writeInt(config.pins().size());
            for (Map.Entry<Long, List<String>> pin : config.pins().entrySet()) {
                out.writeLong(pin.getKey());
                out.writeByte(pin.getValue().size());
                for (String host : pin.getValue()) {
                    out.writeUTF(host);
                }
            }
            PlacementConfig.Balancing limits = config.balancing();
            out.writeInt(limits.maxMoves());
            out.writeInt(limits.maxMovesPerHost());
            out.writeInt(limits.maxTransfers());
            out.writeLong(limits.replaceAfter().toMillis());
            if (!config.systemGroups().isEmpty()) {
                out.writeInt(config.systemGroups().size());
                for (long group : config.systemGroups()) {
                    out.writeLong(group);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    static @Nullable PlacementConfig decode(byte @Nullable [] bytes) {
        if (bytes == null || bytes.length == 0) {
            return null;
        }
        try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes))) {
            int format = in.readByte();
            if (format != FORMAT && format != REGISTRY_FORMAT) {
                throw new IOException("its format is " + format + ", not 1 or 2; upgrade this host");
            }
            long version = in.readLong();
            long firstGroup = in.readLong();
            int groups = in.readInt();
            int replicas = in.readInt();
            SortedMap<String, PlacementConfig.Host> hosts = new TreeMap<>();
            for (int left = in.readInt(); left > 0; left--) {
                hosts.put(readString(in), new PlacementConfig.Host(readString(in), readString(in), in.readBoolean()));
            }
            SortedMap<Long, List<String>> pins = new TreeMap<>();
            for (int left = in.readInt(); left > 0; left--) {
                List<String> pinned = new ArrayList<>();
                pins.put(in.readLong(), pinned);
                for (int count = in.readByte(); count > 0; count--) {
                    pinned.add(readString(in));
                }
            }
            return new PlacementConfig(
                    version,
                    firstGroup,
                    groups,
                    replicas,
                    hosts,
                    pins,
                    new PlacementConfig.Balancing(
                            in.readInt(), in.readInt(), in.readInt(), Duration.ofMillis(in.readLong())),
                    format == REGISTRY_FORMAT,
                    readSystemGroups(in));
        } catch (IOException e) {
            throw new FlotillaException.InvalidRequest("the placement configuration cannot be read: " + e, e);
        }
    }

    private static SortedSet<Long> readSystemGroups(DataInputStream in) throws IOException {
        SortedSet<Long> groups = new TreeSet<>();
        for (int left = in.available() == 0 ? 0 : in.readInt(); left > 0; left--) {
            groups.add(in.readLong());
        }
        return groups;
    }

    /** Checks the length first, because {@code readUTF} allocates six times that many bytes. */
    private static String readString(DataInputStream in) throws IOException {
        in.mark(Short.BYTES);
        int length = in.readUnsignedShort();
        if (length > in.available()) {
            throw new IOException("a string of " + length + " bytes exceeds the remaining " + in.available());
        }
        in.reset();
        return in.readUTF();
    }

    /** The version of an encoded configuration; 0 for none. */
    static long version(byte[] bytes) {
        return bytes.length <= Long.BYTES ? 0 : ByteBuffer.wrap(bytes).getLong(1);
    }
}
