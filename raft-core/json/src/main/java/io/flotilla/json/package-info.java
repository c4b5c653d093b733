/** API: encodes records as JSON, with equal bytes on every replica; see {@link io.flotilla.json.JsonCodecs}. */
@NullMarked
package io.flotilla.json;

import org.jspecify.annotations.NullMarked;
