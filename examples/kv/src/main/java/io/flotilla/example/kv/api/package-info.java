/** The service interface and value types shared by the node and its HTTP and Thrift servers. */
@NullMarked
package io.flotilla.example.kv.api;

import org.jspecify.annotations.NullMarked;
