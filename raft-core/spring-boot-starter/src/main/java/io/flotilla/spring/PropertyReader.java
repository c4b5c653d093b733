package io.flotilla.spring;

import io.flotilla.FlotillaException;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.core.env.Environment;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/**
 * Reads the texts of Flotilla's properties from Spring's environment, and refuses unknown names.
 *
 * @param names the properties of this application's role, without the prefix
 * @param otherRole the properties of a client if this is a server, and the reverse
 * @param remedy for a name that only the other role has
 */
record PropertyReader(List<String> names, List<String> otherRole, String remedy) {
    static final String PREFIX = "flotilla.";

    private static final Logger LOG = LoggerFactory.getLogger(PropertyReader.class);
    private static final ConfigurationPropertyName ROOT = ConfigurationPropertyName.of("flotilla");

    /** Returns the values by name, without the prefix. The items of a list are joined with commas. */
    Map<String, String> read(Environment environment) {
        for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
            if (source instanceof IterableConfigurationPropertySource listed) {
                boolean isShared = source.getUnderlyingSource() instanceof PropertySource<?> origin
                        && (origin instanceof SystemEnvironmentPropertySource
                                || origin.getName().equals(StandardEnvironment.SYSTEM_PROPERTIES_PROPERTY_SOURCE_NAME));
                listed.stream().filter(ROOT::isAncestorOf).forEach(name -> check(name, isShared));
            }
        }
        Binder binder = Binder.get(environment);
        Map<String, String> values = new TreeMap<>();
        for (String name : names) {
            if (isList(name)) {
                binder.bind(PREFIX + name, Bindable.listOf(String.class))
                        .ifBound(items -> values.put(name, String.join(",", items)));
            } else {
                binder.bind(PREFIX + name, String.class).ifBound(text -> values.put(name, text.strip()));
            }
        }
        return values;
    }

    /**
     * @param isShared whether the source is an environment variable or a system property. The tool, Kubernetes and
     *     builds also set those with this prefix, so an unknown name fails only if it looks like a typo of a setting
     */
    private void check(ConfigurationPropertyName property, boolean isShared) {
        if (names.stream().anyMatch(name -> matches(name, property))) {
            return;
        } else if (otherRole.stream().anyMatch(name -> matches(name, property))) {
            throw new FlotillaException.InvalidRequest(property + ": " + remedy);
        }
        Optional<String> meant = nearest(property.toString().replaceFirst("^flotilla\\.", ""));
        if (isShared && meant.isEmpty()) {
            LOG.warn("a variable or system property sets {}, which is not a setting, and is ignored", property);
            return;
        }
        throw new FlotillaException.InvalidRequest(property + (isShared ? ", from a variable or system property" : "")
                + ": unknown setting"
                + meant.map(name -> "; did you mean " + PREFIX + name + "?").orElse(".")
                + " The settings are " + names);
    }

    private static boolean matches(String name, ConfigurationPropertyName property) {
        ConfigurationPropertyName known = ConfigurationPropertyName.of(PREFIX + name);
        return known.equals(property)
                || (isList(name) && known.isParentOf(property) && property.isLastElementIndexed());
    }

    private static boolean isList(String name) {
        return name.equals("seeds") || name.equals("initial.members") || name.startsWith("clients.");
    }

    private Optional<String> nearest(String unknown) {
        return names.stream()
                .filter(name -> distance(unknown, name) <= Math.min(2, name.length() / 4))
                .min(Comparator.comparingInt(name -> distance(unknown, name)));
    }

    /** The Levenshtein distance. */
    private static int distance(String one, String other) {
        int[] row = new int[other.length() + 1];
        Arrays.setAll(row, column -> column);
        for (int i = 1; i <= one.length(); i++) {
            int[] above = row.clone();
            row[0] = i;
            for (int j = 1; j <= other.length(); j++) {
                int replaced = above[j - 1] + (one.charAt(i - 1) == other.charAt(j - 1) ? 0 : 1);
                row[j] = Math.min(replaced, 1 + Math.min(above[j], row[j - 1]));
            }
        }
        return row[other.length()];
    }
}
