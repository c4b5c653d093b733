/** Authentication, roles, and certificates for a trial cluster. */
@NullMarked
package io.flotilla.example.kv.security;

import org.jspecify.annotations.NullMarked;
