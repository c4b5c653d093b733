package io.flotilla.spring;

import io.flotilla.server.settings.Spelling;
import io.flotilla.server.settings.UnrenderedSetting;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.PropertySourcesPlaceholdersResolver;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.core.env.Environment;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/**
 * Finds Flotilla's properties in Spring's environment. A name may have a dash for any of its dots, and Spring Boot adds
 * its other relaxed forms. All names that its methods take are without the prefix.
 *
 * <p>An unknown variable fails the start if it resembles a setting. Any other is only logged.
 */
record PropertyReader(Environment environment) {
    static final String PREFIX = "flotilla.";

    private static final Logger LOG = LoggerFactory.getLogger(PropertyReader.class);
    private static final ConfigurationPropertyName ROOT = ConfigurationPropertyName.of("flotilla");
    private static final String MEMBERS = "initial.members";
    private static final Pattern PLACEHOLDER = Pattern.compile("\\$\\{([^}]*)}");

    /** An empty value may be a missing variable, and the defaults of these could start the wrong cluster. */
    private static final List<String> NEVER_EMPTY = List.of("directory", "deployment", "bootstrap");

    /** The first source that has any spelling decides. An empty value there means the default. */
    Optional<Property> find(String name) {
        return findAny(name).flatMap(property -> checked(name, property));
    }

    /** As {@link #find}, but it also returns an empty value. */
    Optional<Property> findAny(String name) {
        for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
            Property found = null;
            for (ConfigurationPropertyName spelling : spellings(name)) {
                Property next = bind(source, spelling, isList(name));
                if (found != null && next != null && !found.text().equals(next.text())) {
                    throw next.invalid("it is also set as " + found.name() + "; remove one");
                }
                found = found == null ? next : found;
            }
            if (found != null) {
                return Optional.of(found);
            }
        }
        return Optional.empty();
    }

    /**
     * Refuses every property that is not among {@code names}.
     *
     * @param otherRole the properties of a client if this is a server, and the reverse
     * @param remedy for a name that only the other role has
     */
    void refuseOthers(List<String> names, List<String> otherRole, String remedy) {
        for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
            if (source instanceof IterableConfigurationPropertySource listed) {
                for (ConfigurationPropertyName name :
                        listed.stream().filter(ROOT::isAncestorOf).toList()) {
                    Property property = new Property(name.toString(), "", originOf(source, name));
                    if (isAmong(names, name)) {
                        continue;
                    } else if (isInMapOfMembers(names, name) && !isShared(source)) {
                        throw property.invalid(
                                "this setting is a list, and not a map; write its items with commas between them,"
                                        + " as in initial.members=a=10.0.0.1:7001,b=10.0.0.2:7001");
                    } else if (isAmong(otherRole, name)) {
                        throw property.invalid(remedy);
                    }
                    refuseUnknown(property, names, isShared(source));
                }
            }
        }
    }

    private @Nullable Property bind(
            ConfigurationPropertySource source, ConfigurationPropertyName name, boolean isList) {
        Binder binder = new Binder(List.of(source), new PropertySourcesPlaceholdersResolver(environment));
        if (source.getConfigurationProperty(name) != null) {
            String text = binder.bind(name, Bindable.of(String.class)).orElse("");
            return new Property(name.toString(), String.valueOf(text).strip(), originOf(source, name));
        }
        List<String> items =
                isList ? binder.bind(name, Bindable.listOf(String.class)).orElse(null) : null;
        return items == null
                ? null
                : new Property(name.toString(), String.join(",", items), originOf(source, name.append("[0]")));
    }

    private static Optional<Property> checked(String name, Property property) {
        Matcher placeholder = PLACEHOLDER.matcher(property.text());
        if (placeholder.find()) {
            throw property.invalid("the placeholder " + placeholder.group() + " has no value; set "
                    + placeholder.group(1) + ", or write a default after a colon");
        } else if (property.text().isEmpty() && NEVER_EMPTY.contains(name)) {
            throw property.invalid("it is empty; give it a value");
        }
        if (property.text().isEmpty()) {
            return Optional.empty();
        }
        Optional<String> unrendered = name.endsWith("directory")
                ? UnrenderedSetting.problemOfDirectory(property.text(), Path.of(""))
                : UnrenderedSetting.problem(property.text());
        if (unrendered.isPresent()) {
            throw property.invalid(unrendered.get());
        }
        return Optional.of(property);
    }

    private static void refuseUnknown(Property property, List<String> names, boolean isShared) {
        String name = property.name().substring(PREFIX.length()).replace('-', '.');
        Optional<String> meant = Spelling.suggest(name, names).filter(known -> Spelling.isTypo(name, known));
        if (meant.isPresent()) {
            throw property.invalid("unknown setting; did you mean " + PREFIX + meant.get() + "?");
        } else if (!isShared) {
            throw property.invalid("unknown setting; remove it, or use one of " + names);
        }
        LOG.warn("a variable or system property sets {}, which is not a setting, and is ignored", property.name());
    }

    /** The tool, Kubernetes and builds also set variables and system properties with this prefix. */
    private static boolean isShared(ConfigurationPropertySource source) {
        return source.getUnderlyingSource() instanceof PropertySource<?> origin
                && (origin instanceof SystemEnvironmentPropertySource
                        || origin.getName().equals(StandardEnvironment.SYSTEM_PROPERTIES_PROPERTY_SOURCE_NAME));
    }

    private static String originOf(ConfigurationPropertySource source, ConfigurationPropertyName name) {
        ConfigurationProperty property = source.getConfigurationProperty(name);
        return String.valueOf(property == null || property.getOrigin() == null ? source : property.getOrigin());
    }

    private static boolean isAmong(List<String> names, ConfigurationPropertyName property) {
        return names.stream()
                .anyMatch(name -> spellings(name).stream()
                        .anyMatch(known -> known.equals(property)
                                || (isList(name) && known.isParentOf(property) && property.isLastElementIndexed())));
    }

    private static boolean isInMapOfMembers(List<String> names, ConfigurationPropertyName property) {
        return names.contains(MEMBERS) && spellings(MEMBERS).stream().anyMatch(known -> known.isAncestorOf(property));
    }

    private static List<ConfigurationPropertyName> spellings(String name) {
        String[] words = name.split("[.-]", -1);
        List<String> all = List.of(PREFIX + words[0]);
        for (int i = 1; i < words.length; i++) {
            List<String> longer = new ArrayList<>();
            for (String start : all) {
                longer.add(start + "." + words[i]);
                longer.add(start + "-" + words[i]);
            }
            all = longer;
        }
        return all.stream().map(ConfigurationPropertyName::of).toList();
    }

    private static boolean isList(String name) {
        return name.equals("seeds") || name.equals(MEMBERS) || name.startsWith("clients.");
    }
}
