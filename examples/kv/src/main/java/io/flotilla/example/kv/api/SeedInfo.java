package io.flotilla.example.kv.api;

import java.util.Map;

/**
 * What a seed tells a node that looks for its cluster.
 *
 * @param token identifies the seed's data directory; empty if that was not created with bootstrap.expect
 * @param member whether the seed belongs to a cluster
 * @param initial the tokens of the initial members by host id, if the seed is one; otherwise empty
 * @param addresses Raft addresses by host id: the seed's own, and those of the peers that it is connected to. A new
 *     node with {@code --members} lists those
 * @param initialAddresses the Raft addresses of the initial members
 */
public record SeedInfo(
        String hostId,
        String deployment,
        int groups,
        boolean keyTags,
        String token,
        boolean member,
        Map<String, String> initial,
        Map<String, String> initialAddresses,
        Map<String, String> addresses) {}
