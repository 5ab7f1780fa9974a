package dev.mpp.node.api;

import dev.mpp.core.journal.JournalHead;
import dev.mpp.core.journal.JournalQuery;
import dev.mpp.core.model.SiteId;
import dev.mpp.node.api.control.NodeControl;
import dev.mpp.proto.v1.JournalEntry;
import dev.mpp.proto.v1.JournalPage;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One follower of the journal. It is fed from the disk, page by page and only as fast as it reads:
 * it costs no memory, loses nothing and gets nothing twice.
 */
final class FollowStream extends Follower<JournalPage> {
  private static final Logger LOG = LoggerFactory.getLogger(FollowStream.class);
  private static final int PAGE = 500;

  private final NodeControl control;

  private final SiteId site;

  // Guarded by this: one thread sends at a time.
  private JournalQuery next;
  private boolean greeted;

  FollowStream(
      StreamObserver<JournalPage> out, NodeControl control, Executor executor, JournalQuery first) {
    super(out, executor);
    this.control = control;

    this.site = control.snapshot().local().site();
    this.next = first;
  }

  @Override
  public void committed() {
    wake();
  }

  @Override
  boolean sendNext() {
    try {
      return page();
    } catch (RuntimeException e) {
      LOG.warn("a follower of the journal is left: {}", e.getMessage());
      out.onError(io.grpc.Status.UNAVAILABLE.withDescription(e.getMessage()).asRuntimeException());
      return false;
    }
  }

  /**
   * @return whether there may be more
   */
  private boolean page() {
    JournalHead head = control.journalHead();
    if (greeted && !next.newest() && next.after() >= head.sequence()) {
      return false;
    }
    List<JournalEntry> entries = control.journal(next);
    boolean all = next.newest() || entries.size() < next.max();
    JournalPage page = JournalCodec.page(site, head, next, entries);
    next =
        new JournalQuery(
            page.getThrough(), next.sinceWallMillis(), next.service(), next.kind(), PAGE, false);
    if (!entries.isEmpty() || !greeted) {
      greeted = true;
      out.onNext(page);
    }
    return !all || !entries.isEmpty();
  }
}
