/** Tests of the checks of backups. */
@NullMarked
package io.flotilla.example.chaos.operator;

import org.jspecify.annotations.NullMarked;
