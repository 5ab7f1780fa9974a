/** Commands that work from files without a node: timing plans, simulation and integration files. */
@NullMarked
package dev.mpp.cli.plan;

import org.jspecify.annotations.NullMarked;
