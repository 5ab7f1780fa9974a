package dev.mpp.node.mysql.admin;

import java.io.IOException;
import java.time.Duration;

/** A way to give a server the data of another one. */
public interface Rebuild {
  /**
   * Copies. From here on what the server had is lost.
   *
   * @param limit of the whole copy
   * @throws IOException if it failed; the server may have no data then: run it again
   */
  End run(Duration limit) throws IOException;

  /** How the copying ended; the server has the donor's data, or will once it runs again. */
  enum End {
    /** It restarts by itself. */
    RESTARTS,
    /** It has ended: somebody has to start it. */
    ENDED,
    /** It never went away. */
    READY
  }
}
