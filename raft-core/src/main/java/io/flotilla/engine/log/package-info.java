/** Internal: access to the log store: group commit, reads of old entries, and compaction. */
@NullMarked
package io.flotilla.engine.log;

import org.jspecify.annotations.NullMarked;
