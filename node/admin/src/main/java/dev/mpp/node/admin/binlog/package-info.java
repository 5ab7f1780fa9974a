/** Reads, decodes and archives binary logs. */
@NullMarked
package dev.mpp.node.admin.binlog;

import org.jspecify.annotations.NullMarked;
