/** Lab scenarios that need external programs: Toxiproxy, HAProxy or Docker. */
@NullMarked
package dev.mpp.chaos.external;

import org.jspecify.annotations.NullMarked;
