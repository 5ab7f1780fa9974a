package dev.mpp.node.admin.revert;

/**
 * The sizes beyond which a revert is refused. Saving raw events has no limit but the disk.
 *
 * @param totalBytes the size of all errant transactions in the binary log
 * @param eventBytes the size of one uncompressed event, which holds at least one row, or both
 *     versions of an updated row; a revert needs about five times as much heap
 */
public record RevertLimits(long totalBytes, int eventBytes) {
  public static final RevertLimits DEFAULT =
      new RevertLimits(
          2L << 30, Math.clamp(Runtime.getRuntime().maxMemory() / 16, 16 << 20, 512 << 20));
}
