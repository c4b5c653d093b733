package io.flotilla.example.kv;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** Gives each test a directory and nodes, and stops them afterwards. */
@SuppressWarnings("NullAway.Init") // set before each test
abstract class NodesTestBase {
    @TempDir
    Path directory;

    TestNodes nodes;

    @BeforeEach
    void createNodes() throws IOException {
        nodes = new TestNodes(directory);
    }

    @AfterEach
    void stopNodes() {
        nodes.close();
    }
}
