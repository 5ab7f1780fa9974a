/** Runs Debezium's embedded engine for the tests of change data capture. */
@NullMarked
package dev.mpp.debezium;

import org.jspecify.annotations.NullMarked;
