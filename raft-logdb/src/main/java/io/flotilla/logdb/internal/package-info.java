/** Internal: the directory and the files of an LMDB environment, for the log store and the examples' stores. */
@NullMarked
package io.flotilla.logdb.internal;

import org.jspecify.annotations.NullMarked;
