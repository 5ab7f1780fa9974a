/** The result model shared by the server, readiness, DNS and certificate checks. */
@NullMarked
package dev.mpp.core.check;

import org.jspecify.annotations.NullMarked;
