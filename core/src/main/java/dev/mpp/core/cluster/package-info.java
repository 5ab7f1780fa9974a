/** Routes clients to the members of a Galera cluster, without changing any server (ADR 53). */
@NullMarked
package dev.mpp.core.cluster;

import org.jspecify.annotations.NullMarked;
