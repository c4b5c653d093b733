package io.flotilla.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ClusterId;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Pins what servers store and send. Renaming a field of these records would break stored data or mixed clusters. */
class ServerFormatsTest {
    @Test
    void serverRecord() {
        var restore = new ServerRecord.Restore("b1", List.of("a"), 2, List.of(7L), null, null);
        assertPinned(
                new ServerRecord(
                        1,
                        "d",
                        "a",
                        ServerRecord.Origin.RESTORED,
                        true,
                        restore,
                        null,
                        null,
                        null,
                        null,
                        null,
                        null,
                        null,
                        null),
                """
                {"format":1,"deployment":"d","id":"a","origin":"RESTORED","joined":true,\
                "restore":{"backupId":"b1","members":["a"],"requiredVersion":2,"destroyedGroups":[7]}}""");
        assertThat(ServerRecord.Origin.values())
                .extracting(Enum::name)
                .containsExactly("NEW", "BOOTSTRAP", "ADOPTED", "RESTORING", "RESTORED");
    }

    @Test
    void serviceState() {
        assertPinned(new ServiceState(4, true, "b1", 2, List.of("c")), """
                {"firstGroups":4,"complete":true,"backupId":"b1","requiredVersion":2,"removed":["c"]}""");
    }

    @Test
    void fieldsOfRelease08() {
        String id = "0123456789abcdef";
        var stores = new ServerRecord.BootstrapStores(Map.of("a", 5L), 2);
        var recovery = new ServerRecord.Recovery(
                Map.of(1L, new ServerRecord.LogEnd(2, 3, 4)), Map.of(), List.of("a"), 1, id, null);
        var restore = new ServerRecord.Restore("b1", List.of("a"), 2, List.of(), "state", 5L);
        assertPinned(
                new ServerRecord(
                        2,
                        "d",
                        "a",
                        ServerRecord.Origin.RESTORED,
                        true,
                        restore,
                        id,
                        stores,
                        recovery,
                        null,
                        null,
                        null,
                        null,
                        null),
                """
                {"format":2,"deployment":"d","id":"a","origin":"RESTORED","joined":true,"restore":{"backupId":"b1",\
                "members":["a"],"requiredVersion":2,"destroyedGroups":[],"stateDirectory":"state","store":5},\
                "cluster":"0123456789abcdef","bootstrapStores":{"byServer":{"a":5},"requiredVersion":2},\
                "recovery":{"repairs":{"1":{"replicaId":2,"term":3,"index":4}},"discards":{},"survivors":["a"],\
                "metadataRepairs":1,"lastRanAs":"0123456789abcdef"}}""");
        assertPinned(new ServiceState(4, true, "", 2, List.of(), id, 3L), """
                {"firstGroups":4,"complete":true,"backupId":"","requiredVersion":2,"removed":[],\
                "cluster":"0123456789abcdef","removedVersion":3}""");
        assertPinned(new Hello.Details(ClusterId.parse(id), stores, 5, true, false, true, 3, 2, Map.of()), """
                {"cluster":{"base":"0123456789abcdef","generation":0,"plan":""},\
                "bootstrapStores":{"byServer":{"a":5},"requiredVersion":2},"store":5,"begun":true,"requested":false,\
                "manual":true,"replicas":3,"applicationVersion":2,"tuning":{}}""");
    }

    @Test
    void fieldsOfRelease09() {
        String id = "0123456789abcdef";
        var recovery = new ServerRecord.Recovery(Map.of(), Map.of(), List.of("a"), 1, id, List.of("b"));
        ServerRecord record = new ServerRecord(
                        1,
                        "d",
                        "a",
                        ServerRecord.Origin.NEW,
                        true,
                        null,
                        id,
                        null,
                        recovery,
                        null,
                        null,
                        null,
                        null,
                        null)
                .withLaterCluster(ClusterId.parse(id + "-1-" + id))
                .withStore(5)
                .withContents(Map.of(7L, "keys"));
        assertPinned(record, """
                {"format":3,"deployment":"d","id":"a","origin":"NEW","joined":true,"cluster":"0123456789abcdef",\
                "recovery":{"repairs":{},"discards":{},"survivors":["a"],"metadataRepairs":1,\
                "lastRanAs":"0123456789abcdef","disabled":["b"]},"laterCluster":"0123456789abcdef-1-0123456789abcdef",\
                "store":5,"contents":{"7":"keys"}}""");
    }

    @Test
    void fieldsOfRelease010() {
        String id = "0123456789abcdef";
        ServerRecord before = new ServerRecord(
                1, "d", "a", ServerRecord.Origin.NEW, true, null, id, null, null, null, null, null, null, null);
        var tombstones = new ServerRecord.Tombstones(List.of(1L), List.of(2L), List.of(3L));
        ServerRecord planned = before.withCluster(ClusterId.parse(id + "-1-" + id));
        assertPinned(planned.withPlan(new ServerRecord.StoredPlan(List.of("a"), before, tombstones)), """
                {"format":4,"deployment":"d","id":"a","origin":"NEW","joined":true,\
                "cluster":"0123456789abcdef-1-0123456789abcdef","plan":{"survivors":["a"],\
                "previous":{"format":1,"deployment":"d","id":"a","origin":"NEW","joined":true,\
                "cluster":"0123456789abcdef"},"tombstones":{"abandoned":[1],"revived":[2],"forgotten":[3]}}}""");
        assertThat(planned.withPlan(new ServerRecord.StoredPlan(List.of("a"), before, ServerRecord.Tombstones.NONE))
                        .format())
                .isEqualTo(2);
    }

    @Test
    void planOfRelease09CannotBeWithdrawn() {
        String id = "0123456789abcdef";
        ServerRecord before = new ServerRecord(
                1, "d", "a", ServerRecord.Origin.NEW, true, null, id, null, null, null, null, null, null, null);
        ServerRecord planned =
                before.withRecovery(new ServerRecord.Recovery(Map.of(), Map.of(), List.of("a"), 1, id, null));

        assertThat(planned.withCluster(ClusterId.parse(id + "-1-" + id)).beforePlan())
                .isNull();
        assertThat(planned.withCluster(ClusterId.parse(id + "-2-" + id)).beforePlan())
                .isNull();
    }

    @Test
    void backupManifest() {
        var group = new Backup.Group(1, 9, Backup.fileOf(1), 100, "ab");
        assertPinned(
                new Backup(1, "b1", "d", "2026-01-01T00:00:00Z", 3, 2, List.of(group), List.of(7L), null, null), """
                {"format":1,"id":"b1","deployment":"d","startedAt":"2026-01-01T00:00:00Z","replicas":3,\
                "requiredVersion":2,"groups":[{"id":1,"index":9,"file":"group-1.snapshot","bytes":100,"sha256":"ab"}],\
                "destroyedGroups":[7]}""");
    }

    @Test
    void calls() {
        Hello.Details details = new Hello.Details(null, null, 5, true, false, true, 3, 2, Map.of());
        assertPinned(new Hello(true, false, true, "b1", List.of("a"), "z", details), """
                {"configured":true,"standalone":false,"hasGroups":true,"backupId":"b1","initialMembers":["a"],\
                "zone":"z","details":{"store":5,"begun":true,"requested":false,"manual":true,"replicas":3,\
                "applicationVersion":2,"tuning":{}}}""");
        assertPinned(new AdminCall.Request("a", 5, 6, 7, "t", List.of("u"), true), """
                {"server":"a","timeoutMs":5,"number":6,"limit":7,"text":"t","texts":["u"],"force":true}""");
    }

    private static void assertPinned(Object value, String json) {
        assertThat(new String(Json.encode(value), UTF_8)).isEqualTo(json);
        assertThat(Json.decode(json.getBytes(UTF_8), value.getClass())).isEqualTo(value);
    }
}
