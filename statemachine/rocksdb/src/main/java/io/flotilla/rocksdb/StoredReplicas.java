package io.flotilla.rocksdb;

import io.flotilla.statemachine.directory.ReplicaDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.LongPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/** Reads the databases of replicas that are not running. Their starts report any damage, so this class does not. */
final class StoredReplicas {
    private static final Pattern NAME = Pattern.compile("([0-9]{1,18})-([0-9]{1,18})");

    private StoredReplicas() {}

    /** See {@link RocksDbStores#peek}. */
    static Stream<byte[]> values(Path root, LongPredicate groups, byte[] key) {
        return namesIn(root).stream()
                .map(NAME::matcher)
                .filter(name -> name.matches() && groups.test(Long.parseLong(name.group(1))))
                .flatMap(name -> Stream.ofNullable(read(root, name, KeySpace.WHOLE.stored(key))));
    }

    private static List<String> namesIn(Path root) {
        try (Stream<Path> entries = Files.list(root)) {
            return entries.map(entry -> String.valueOf(entry.getFileName()))
                    .sorted()
                    .toList();
        } catch (IOException e) {
            return List.of();
        }
    }

    private static byte @Nullable [] read(Path root, Matcher name, byte[] storedKey) {
        var replica = new ReplicaDirectory(root, Long.parseLong(name.group(1)), Long.parseLong(name.group(2)));
        try (Options options = new Options()) {
            String live = replica.live();
            if (live == null) {
                return null;
            }
            try (RocksDB database =
                    RocksDB.openReadOnly(options, replica.stateOf(live).toString())) {
                return database.get(storedKey);
            }
        } catch (IOException | RocksDBException e) {
            return null;
        }
    }
}
