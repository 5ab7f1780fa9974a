/** Table definitions, row digests, and the analysis of values that a server computes. */
@NullMarked
package dev.mpp.node.admin.table;

import org.jspecify.annotations.NullMarked;
