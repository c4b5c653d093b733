/** What an operator does to a cluster while faults happen: membership changes, restarts, backups and checks. */
@NullMarked
package io.flotilla.example.chaos.operator;

import org.jspecify.annotations.NullMarked;
