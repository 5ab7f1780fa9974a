/** Tests of {@code mpp router} with real drivers, servers and nodes. */
@NullMarked
package dev.mpp.chaos.router;

import org.jspecify.annotations.NullMarked;
