/** Tests of the config package. */
@NullMarked
package io.flotilla.example.kv.config;

import org.jspecify.annotations.NullMarked;
