/**
 * Implements {@code mpp init}, which generates an initial {@code mpp.yml} from running servers
 * without changing them.
 */
@NullMarked
package dev.mpp.cli.init;

import org.jspecify.annotations.NullMarked;
