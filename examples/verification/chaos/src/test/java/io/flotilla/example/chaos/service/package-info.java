/** Tests of the checks of the workload {@code service}. */
@NullMarked
package io.flotilla.example.chaos.service;

import org.jspecify.annotations.NullMarked;
