/** Internal: keeps health reports and logs short when many groups have the same problem. */
@NullMarked
package io.flotilla.report;

import org.jspecify.annotations.NullMarked;
