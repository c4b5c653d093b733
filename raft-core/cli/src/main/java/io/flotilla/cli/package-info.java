/** Internal: the tool {@code flotilla}. Its commands and exit codes are stable; its classes are no API. */
@NullMarked
package io.flotilla.cli;

import org.jspecify.annotations.NullMarked;
