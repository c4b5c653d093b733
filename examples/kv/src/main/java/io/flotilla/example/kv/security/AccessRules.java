package io.flotilla.example.kv.security;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.example.kv.api.Caller;
import io.flotilla.example.kv.api.Role;
import io.flotilla.example.kv.config.Secrets;
import io.flotilla.example.kv.store.Sha256;
import io.flotilla.server.settings.TextFile;
import io.flotilla.server.settings.UnrenderedSetting;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The contents of an auth file: lines of {@code ROLE token NAME SECRET} or {@code ROLE cert COMMON_NAME}. A secret may
 * be given as {@code sha256:HEX}, in either case.
 *
 * @param byTokenHash keyed by hash, so that the time of a lookup says nothing about a secret
 * @param warnings about rules that are valid, but probably not meant that way
 */
record AccessRules(Map<String, Caller> byTokenHash, Map<String, Caller> byCommonName, List<String> warnings) {
    private static final int MIN_SECRET_LENGTH = 16;
    private static final Pattern RULE =
            Pattern.compile("(read|write|admin)\\s+(?:token\\s+(\\S+)\\s+([!-~]+)|cert\\s+(.+))");
    private static final String HASH_PREFIX = "sha256:";
    private static final Pattern QUOTED = Pattern.compile("[\"'].*[\"']");
    private static final Pattern SUBJECT = Pattern.compile("(?i)(?:^|[,/=]\\s*)CN\\s*=");
    private static final Pattern COMMENT = Pattern.compile("\\s#");
    private static final Pattern NO_BREAK_SPACE = Pattern.compile("[\\u00a0\\u2007\\u202f]");

    /** Errors name the line but never quote it, because it may hold a secret. */
    static AccessRules read(Path file) throws IOException {
        AccessRules rules = new AccessRules(new HashMap<>(), new HashMap<>(), new ArrayList<>());
        List<String> lines = TextFile.read(file).lines().map(String::strip).toList();
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            String where = "line " + (i + 1) + " of auth.file " + file + " ";
            String problem = line.isEmpty() || line.startsWith("#") ? "" : rules.add(line, where);
            if (!problem.isEmpty()) {
                throw new IOException(where + problem);
            }
        }
        return rules;
    }

    private String add(String line, String where) {
        Matcher rule = RULE.matcher(line);
        boolean matches = rule.matches();
        // A token rule that matches is unambiguous, and its secret may begin with #. A certificate's name can be any
        // text.
        if (!matches || rule.group(4) != null) {
            if (NO_BREAK_SPACE.matcher(line).find()) {
                return "has a no-break space, as in text copied from a web page; replace it with an ordinary space";
            }
            if (COMMENT.matcher(line).find()) {
                return "has a comment after its rule; put the comment on a line of its own, or write \\# for a # in a"
                        + " certificate's name";
            }
        }
        if (!matches) {
            return UnrenderedSetting.problem(line)
                    .map(problem -> "is unrendered: " + problem)
                    .orElse(
                            "must be \"ROLE token NAME SECRET\" or \"ROLE cert NAME\", with the role read, write or admin");
        }
        Role role = Role.valueOf(rule.group(1).toUpperCase(Locale.ROOT));
        String secret = rule.group(3);
        if (secret == null) {
            String name = rule.group(4).replace("\\#", "#");
            Optional<String> unrendered = UnrenderedSetting.problem(name);
            if (unrendered.isPresent()) {
                return "has an unrendered name: " + unrendered.get();
            }
            if (QUOTED.matcher(name).matches()) {
                warnings.add(where + "has quotes, which count as part of the certificate's name");
            } else if (SUBJECT.matcher(name).find()) {
                warnings.add(where + "has CN=, which counts as part of the certificate's name");
            }
            return byCommonName.put(name, new Caller("cert:" + name, role)) == null ? "" : "repeats a certificate name";
        }
        Optional<String> unrendered = Secrets.findUnrendered(secret);
        if (unrendered.isPresent()) {
            return "has an unrendered secret: " + unrendered.get()
                    + ". If this is the real secret, write sha256: and its hash";
        }
        String lower = secret.toLowerCase(Locale.ROOT);
        boolean hashed = lower.startsWith(HASH_PREFIX);
        if (hashed ? !lower.matches("sha256:[0-9a-f]{64}") : secret.length() < MIN_SECRET_LENGTH) {
            return "needs a secret of at least " + MIN_SECRET_LENGTH + " characters, or sha256: and 64 hex digits";
        }
        return byTokenHash.put(hashed ? lower : hash(secret), new Caller("token:" + rule.group(2), role)) == null
                ? ""
                : "repeats a secret";
    }

    static String hash(String secret) {
        return HASH_PREFIX + HexFormat.of().formatHex(Sha256.create().digest(secret.getBytes(UTF_8)));
    }
}
