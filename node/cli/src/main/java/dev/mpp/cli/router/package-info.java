/** Implements {@code mpp router}: its options, its configuration file and its installation. */
@NullMarked
package dev.mpp.cli.router;

import org.jspecify.annotations.NullMarked;
