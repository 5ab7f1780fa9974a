/** Installs a bundle of {@code mpp init} on a host: {@code mpp config install}. */
@NullMarked
package dev.mpp.cli.install;

import org.jspecify.annotations.NullMarked;
