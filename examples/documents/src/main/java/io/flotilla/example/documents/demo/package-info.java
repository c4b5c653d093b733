/** Runs the document store in several processes, under faults. */
@NullMarked
package io.flotilla.example.documents.demo;

import org.jspecify.annotations.NullMarked;
