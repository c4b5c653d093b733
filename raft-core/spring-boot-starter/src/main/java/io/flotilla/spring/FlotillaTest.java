package io.flotilla.spring;

import io.flotilla.shards.InMemoryShards;
import io.flotilla.shards.PartitionMachine;
import io.flotilla.shards.Shards;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Import;
import org.springframework.core.annotation.AliasFor;

/**
 * A {@link SpringBootTest} whose {@link Shards} bean runs the entity beans, or the {@link PartitionMachine} bean, in
 * memory. Flotilla opens no directory and no port, and reads only its switches and {@code
 * flotilla.application.version}. The context also has a {@link TestClock} and an {@link InMemoryShards} bean.
 *
 * <pre>{@code
 * @FlotillaTest
 * class OrdersTest {
 *     @Autowired EntityClient<Order> orders;
 *     @Autowired TestClock clock;
 * }
 * }</pre>
 *
 * <p>Each context has its own service, which starts empty. Spring reuses a context for tests with the same
 * configuration, unless they have {@code DirtiesContext}. The test of a client needs the beans of its service too.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
@SpringBootTest
@Import(InMemoryConfiguration.class)
public @interface FlotillaTest {
    /** As {@link SpringBootTest#properties}. */
    @AliasFor(annotation = SpringBootTest.class)
    String[] properties() default {};

    /** As {@link SpringBootTest#classes}. */
    @AliasFor(annotation = SpringBootTest.class)
    Class<?>[] classes() default {};

    /** As {@link SpringBootTest#webEnvironment}. */
    @AliasFor(annotation = SpringBootTest.class)
    SpringBootTest.WebEnvironment webEnvironment() default SpringBootTest.WebEnvironment.MOCK;
}
