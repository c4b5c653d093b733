/** Internal: the syntax and the errors of settings, which the server, the tool, the starter and the examples share. */
@NullMarked
package io.flotilla.server.settings;

import org.jspecify.annotations.NullMarked;
