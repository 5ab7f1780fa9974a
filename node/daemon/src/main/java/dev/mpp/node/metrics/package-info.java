/** Collects the Prometheus samples that the node's components report. */
@NullMarked
package dev.mpp.node.metrics;

import org.jspecify.annotations.NullMarked;
