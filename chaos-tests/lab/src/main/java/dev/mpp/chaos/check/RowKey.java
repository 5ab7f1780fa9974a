package dev.mpp.chaos.check;

/** Identifies a test row by its writer and that writer's sequence number. */
public record RowKey(int writer, long seq) {}
