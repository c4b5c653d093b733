/** Tests of access control. */
@NullMarked
package io.flotilla.example.kv.security;

import org.jspecify.annotations.NullMarked;
