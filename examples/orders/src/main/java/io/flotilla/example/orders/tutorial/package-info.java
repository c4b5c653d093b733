/** The orders as a server and a client without Spring Boot. The manual's tutorial runs them. */
@NullMarked
package io.flotilla.example.orders.tutorial;

import org.jspecify.annotations.NullMarked;
