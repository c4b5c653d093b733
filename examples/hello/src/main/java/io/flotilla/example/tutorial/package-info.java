/** The programs of the page on embedding a host. */
@NullMarked
package io.flotilla.example.tutorial;

import org.jspecify.annotations.NullMarked;
