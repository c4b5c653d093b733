package io.flotilla.server.internal;

import io.flotilla.server.ServerExtension;
import java.util.List;
import java.util.Objects;

/**
 * A pause in the traffic between some groups, during which a backup cuts them all; see {@link
 * ServerExtension#holdForBackup}.
 *
 * @param token names the hold in later calls, on any server
 * @param groups the groups that the backup must cut while the hold lasts
 */
public record BackupHold(String token, List<Long> groups) {
    public BackupHold {
        Objects.requireNonNull(token, "token");
        groups = List.copyOf(groups);
    }
}
