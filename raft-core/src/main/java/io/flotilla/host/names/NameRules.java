package io.flotilla.host.names;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.FlotillaException;
import io.flotilla.NamedGroups;
import io.flotilla.config.Limits;

/** Checks the arguments of calls for named groups, at the caller and again at the server. */
public final class NameRules {
    private static final char REPLACEMENT_CHARACTER = 0xfffd;

    private NameRules() {}

    public static void requireName(String name) {
        if (name.isEmpty()) {
            throw new FlotillaException.InvalidRequest("the name of a group is empty");
        }
        requireText(name);
    }

    /** Checks the name and the id of a group that is about to be made. */
    public static void requireNew(NamedGroups.Entry group) {
        requireName(group.name());
        requireId(group.groupId());
    }

    /** Checks a name that is about to get its first group. A name that has one keeps working without these rules. */
    public static void requireUsable(String name) {
        if (name.indexOf(REPLACEMENT_CHARACTER) >= 0) {
            throw new FlotillaException.InvalidRequest("the new name " + CallerNames.quoted(name)
                    + " has U+FFFD, so it was decoded with the wrong character set; correct that");
        } else if (isSpace(name.charAt(0)) || isSpace(name.charAt(name.length() - 1))) {
            throw new FlotillaException.InvalidRequest(
                    "the new name " + CallerNames.quoted(name) + " begins or ends with white space; remove it");
        }
    }

    /** Includes the no-break spaces. The other white space consists of control characters, which no name has. */
    private static boolean isSpace(char each) {
        return Character.isSpaceChar(each);
    }

    public static void requireId(long groupId) {
        if (!NamedGroups.isInRange(groupId)) {
            throw new FlotillaException.InvalidRequest(
                    groupId + " is not the id of a named group; take it from create, list or idOf");
        }
    }

    public static void requirePage(NameServices.Page page) {
        requireText(page.prefix());
        requireText(page.after());
        if (page.limit() < 1 || page.limit() > NamedGroups.MAX_PAGE) {
            throw new FlotillaException.InvalidRequest(
                    "a page has 1 to " + NamedGroups.MAX_PAGE + " names, not " + page.limit());
        }
    }

    static FlotillaException absent(String name) {
        return FlotillaException.UnknownGroup.remote(
                "no group has the name \"" + name + "\"; check the name, or create the group");
    }

    private static void requireText(String text) {
        int bytes = text.getBytes(UTF_8).length;
        if (bytes > Limits.MAX_NAME_BYTES) {
            throw new FlotillaException.InvalidRequest(
                    "the name of a group has at most " + Limits.MAX_NAME_BYTES + " bytes of UTF-8, not " + bytes);
        }
        text.codePoints()
                .filter(each -> Character.isISOControl(each) || Character.getType(each) == Character.SURROGATE)
                .findFirst()
                .ifPresent(each -> {
                    throw new FlotillaException.InvalidRequest("the name of a group must be printable, but has U+"
                            + Integer.toHexString(0x10000 | each).substring(1) + "; remove that character");
                });
    }
}
