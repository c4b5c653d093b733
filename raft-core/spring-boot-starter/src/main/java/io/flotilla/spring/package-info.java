/** API: runs a server or a client in Spring Boot; see {@link io.flotilla.spring.FlotillaAutoConfiguration}. */
@NullMarked
package io.flotilla.spring;

import org.jspecify.annotations.NullMarked;
