/** Internal: the identity of this host, and the stores, features and addresses of its peers. */
@NullMarked
package io.flotilla.engine.identity;

import org.jspecify.annotations.NullMarked;
