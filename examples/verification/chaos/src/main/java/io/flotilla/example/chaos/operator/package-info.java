/** Operator tasks that run during faults: membership changes, restarts, backups and checks. */
@NullMarked
package io.flotilla.example.chaos.operator;

import org.jspecify.annotations.NullMarked;
