/**
 * Process management for the lab: child processes that never outlive this one, real database
 * servers, MPP nodes, checkpoint targets and console output.
 */
@NullMarked
package dev.mpp.chaos.process;

import org.jspecify.annotations.NullMarked;
