/** {@code ./mpp bench table}, which times each feature through the interface that users call. */
@NullMarked
package dev.mpp.chaos.bench.table;

import org.jspecify.annotations.NullMarked;
