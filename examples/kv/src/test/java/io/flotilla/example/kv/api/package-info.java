/** Tests of the api package. */
@NullMarked
package io.flotilla.example.kv.api;

import org.jspecify.annotations.NullMarked;
