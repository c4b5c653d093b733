package io.flotilla.codec;

import io.flotilla.codec.HostMessage.BootstrapAnswer;
import io.flotilla.codec.HostMessage.BootstrapQuery;
import io.flotilla.codec.HostMessage.GroupList;
import io.flotilla.codec.HostMessage.GroupListQuery;
import io.flotilla.spi.BadFrameException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * The bodies of HOST records 23 to 26.
 *
 * <pre>
 * 23 GroupListQuery   i64 store
 * 24 GroupList        i64 store, {@link GroupIdRanges}
 * 25 BootstrapQuery   u8 worker, i64 id, u16 count, count × (i64 groupId, i64 groupUid)
 * 26 BootstrapAnswer  u8 worker, i64 id, u16 count, count × (i64 groupId, i64 groupUid, u8 hasRun, string members)
 * </pre>
 */
final class BootstrapCodec {
    static final int GROUP_LIST_QUERY = 23;
    static final int GROUP_LIST = 24;
    static final int QUERY = 25;
    static final int ANSWER = 26;

    private static final int HEAD = Byte.BYTES + Long.BYTES + Short.BYTES;
    private static final int GROUP_LENGTH = 2 * Long.BYTES;

    private BootstrapCodec() {}

    static HostMessage read(int kind, PayloadReader body) throws BadFrameException {
        HostMessage message = switch (kind) {
            case GROUP_LIST_QUERY -> new GroupListQuery(body.readLong());
            case GROUP_LIST -> new GroupList(body.readLong(), GroupIdRanges.read(body));
            case QUERY -> new BootstrapQuery(body.readByte(), body.readLong(), readGroups(body));
            default -> new BootstrapAnswer(body.readByte(), body.readLong(), readKnownGroups(body));
        };
        body.requireEnd();
        return message;
    }

    private static List<BootstrapQuery.Group> readGroups(PayloadReader body) throws BadFrameException {
        List<BootstrapQuery.Group> groups = new ArrayList<>();
        for (int left = readCount(body); left > 0; left--) {
            groups.add(new BootstrapQuery.Group(body.readLong(), body.readLong()));
        }
        return groups;
    }

    private static List<BootstrapAnswer.Known> readKnownGroups(PayloadReader body) throws BadFrameException {
        List<BootstrapAnswer.Known> groups = new ArrayList<>();
        for (int left = readCount(body); left > 0; left--) {
            groups.add(new BootstrapAnswer.Known(
                    body.readLong(),
                    body.readLong(),
                    body.readBoolean(),
                    body.readString(BootstrapAnswer.Known.MAX_TEXT_BYTES)));
        }
        return groups;
    }

    private static int readCount(PayloadReader body) throws BadFrameException {
        int count = body.readShort();
        if (count > BootstrapQuery.MAX_GROUPS) {
            throw new BadFrameException(
                    "a bootstrap check has at most " + BootstrapQuery.MAX_GROUPS + " groups, found " + count);
        }
        return count;
    }

    static int length(HostMessage.Bootstrap message) {
        if (message instanceof GroupList list) {
            return Long.BYTES + list.groups().length();
        } else if (message instanceof BootstrapQuery query) {
            return HEAD + query.groups().size() * GROUP_LENGTH;
        } else if (message instanceof BootstrapAnswer answer) {
            int length = HEAD;
            for (BootstrapAnswer.Known group : answer.groups()) {
                length += GROUP_LENGTH
                        + Byte.BYTES
                        + Short.BYTES
                        + group.members().getBytes(StandardCharsets.UTF_8).length;
            }
            return length;
        }
        return Long.BYTES;
    }

    /** Appends the body of a message, and returns its kind. */
    static int append(FrameBuffer frame, HostMessage.Bootstrap message) {
        if (message instanceof GroupList list) {
            frame.appendLong(list.store());
            list.groups().appendTo(frame);
            return GROUP_LIST;
        } else if (message instanceof BootstrapQuery query) {
            appendHead(frame, query.worker(), query.id(), query.groups().size());
            for (BootstrapQuery.Group group : query.groups()) {
                frame.appendLong(group.groupId());
                frame.appendLong(group.groupUid());
            }
            return QUERY;
        } else if (message instanceof BootstrapAnswer answer) {
            appendHead(frame, answer.worker(), answer.id(), answer.groups().size());
            for (BootstrapAnswer.Known group : answer.groups()) {
                frame.appendLong(group.groupId());
                frame.appendLong(group.groupUid());
                frame.appendByte(group.hasRun() ? 1 : 0);
                frame.appendString(group.members(), BootstrapAnswer.Known.MAX_TEXT_BYTES);
            }
            return ANSWER;
        }
        frame.appendLong(((GroupListQuery) message).store());
        return GROUP_LIST_QUERY;
    }

    private static void appendHead(FrameBuffer frame, int worker, long id, int count) {
        frame.appendByte(worker);
        frame.appendLong(id);
        frame.appendShort(count);
    }
}
