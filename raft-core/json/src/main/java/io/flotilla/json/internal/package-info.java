/** Internal: the bindings of Java types to JSON, and the codecs of entities. */
@NullMarked
package io.flotilla.json.internal;

import org.jspecify.annotations.NullMarked;
