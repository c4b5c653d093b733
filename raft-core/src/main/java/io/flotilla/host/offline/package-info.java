/** Internal: reads and changes the stored records and logs of a host. */
@NullMarked
package io.flotilla.host.offline;

import org.jspecify.annotations.NullMarked;
