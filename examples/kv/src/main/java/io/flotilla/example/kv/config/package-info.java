/** Parses, validates and records the settings of a node. */
@NullMarked
package io.flotilla.example.kv.config;

import org.jspecify.annotations.NullMarked;
