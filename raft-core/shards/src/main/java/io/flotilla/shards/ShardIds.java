package io.flotilla.shards;

/** The range of group ids with keys, for the classes below {@link Shards}. */
final class ShardIds {
    private ShardIds() {}

    static boolean isShard(long groupId) {
        return groupId > Shards.MAP_GROUP && groupId < 2 * Shards.MAP_GROUP;
    }
}
