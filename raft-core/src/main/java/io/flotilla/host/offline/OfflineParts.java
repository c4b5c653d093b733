package io.flotilla.host.offline;

/** The operations on one stopped host, by job. The rules of {@code StoppedHost} apply to all of them. */
public record OfflineParts(
        StoredHost host, OfflineRepair repairs, OfflineImport imports, OfflineLogs logs, OfflineRecords records) {
    public static OfflineParts of(StoredHost host) {
        return new OfflineParts(
                host,
                new OfflineRepair(host),
                new OfflineImport(host),
                new OfflineLogs(host),
                new OfflineRecords(host));
    }
}
