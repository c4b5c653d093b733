package io.flotilla.example.documents;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.rocksdb.RocksDbStores;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.testkit.DirectoryStateMachineContract;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class DocumentsTest extends DirectoryStateMachineContract {
    private final List<RocksDbStores> opened = new ArrayList<>();

    @Override
    protected StateMachineFactory factory(Path directory) {
        RocksDbStores stores = new RocksDbStores(directory, 16 << 20);
        opened.add(stores);
        return stores.factory((group, replica) -> new Documents());
    }

    @Override
    protected byte[] command(int number) {
        return ("name " + number % 11 + (number % 7 == 6 ? "" : "\ntext\n" + number)).getBytes(UTF_8);
    }

    @Override
    protected Object query(int number) {
        return "name " + number % 11;
    }

    @AfterEach
    void closeStores() {
        opened.forEach(RocksDbStores::close);
    }

    @Test
    void stateMachineHasAtMostFortyLines() throws IOException {
        assertThat(Files.readAllLines(Path.of("src/main/java/io/flotilla/example/documents/Documents.java")))
                .hasSizeLessThanOrEqualTo(40);
    }
}
