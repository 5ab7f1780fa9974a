/** Routes clients to the members of a Galera cluster, without changing any server. */
@NullMarked
package dev.mpp.core.cluster;

import org.jspecify.annotations.NullMarked;
