/** The reports of {@code mpp ready}, and the checks before a switchover. */
@NullMarked
package dev.mpp.view.status.readiness;

import org.jspecify.annotations.NullMarked;
