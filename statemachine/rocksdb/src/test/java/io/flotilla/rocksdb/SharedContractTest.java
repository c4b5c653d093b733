package io.flotilla.rocksdb;

import static io.flotilla.rocksdb.Notes.bytes;

import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.testkit.CrashDisk;
import io.flotilla.statemachine.testkit.StateMachineContract;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

@Tag("long")
class SharedContractTest extends StateMachineContract {
    private final Map<Path, SharedRocksDb> stores = new TreeMap<>();

    @AfterEach
    void closeStores() {
        stores.values().forEach(SharedRocksDb::close);
    }

    @Override
    protected StateMachineFactory factory(Path directory) {
        return stores.computeIfAbsent(directory, root -> SharedRocksDb.open(root, Replicas.MEMORY_BYTES))
                .factory((group, replica) -> new Notes());
    }

    @Override
    protected byte[] command(int number) {
        return bytes("k" + number % 13 + (number % 5 == 4 ? "" : "=" + number));
    }

    @Override
    protected Object query(int number) {
        return "all";
    }

    @Override
    protected CrashDisk crashDisk(Path scratch) throws Exception {
        CrashDisk disk = CrashDisk.powerFailure(scratch, 16);
        return new CrashDisk() {
            @Override
            public Path directory() throws IOException {
                return disk.directory();
            }

            @Override
            public Path crash() throws IOException, InterruptedException {
                return disk.crash();
            }

            @Override
            public void close() throws InterruptedException {
                try (disk) {
                    closeStores(); // while their disk is mounted
                }
            }
        };
    }
}
