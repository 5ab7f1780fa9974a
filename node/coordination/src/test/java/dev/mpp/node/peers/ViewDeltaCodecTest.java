package dev.mpp.node.peers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.node.wire.PoolViewCache;
import dev.mpp.node.wire.ViewCodec;
import dev.mpp.proto.v1.Hello;
import dev.mpp.proto.v1.PeerMessage;
import dev.mpp.proto.v1.PoolView;
import dev.mpp.proto.v1.SiteView;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Tests sending site views as deltas and reconstructing them at the receiver. */
final class ViewDeltaCodecTest {
  private static final int POOLS = 40;

  private static SiteView view(long sequence, List<String> reasons) {
    SiteView.Builder view =
        SiteView.newBuilder().setSite("site1").setIncarnation("a").setSequence(sequence);
    for (int i = 0; i < reasons.size(); i++) {
      view.addPools(
          PoolView.newBuilder()
              .setService("s" + i + ".example.org")
              .setName("p" + i)
              .setReason(reasons.get(i)));
    }
    return view.build();
  }

  private static List<String> reasons(int count) {
    return new ArrayList<>(Collections.nCopies(count, "as it was"));
  }

  /** A stream whose receiver has completed the handshake. */
  private record Sender(RecordedCall call, RecordedStream stream) {
    static Sender to(SiteView first) {
      RecordedStream stream =
          new RecordedStream(() -> 0, PeerMessage.newBuilder().setView(first).build());
      stream.onNext(PeerMessage.newBuilder().setHello(Hello.getDefaultInstance()).build());
      return new Sender(stream.call, stream);
    }

    void send(SiteView view) {
      stream.latestView = PeerMessage.newBuilder().setView(view).build();
      stream.flushView();
    }

    List<SiteView> sent() {
      return call.sent.stream().filter(PeerMessage::hasView).map(PeerMessage::getView).toList();
    }
  }

  @Test
  void receiverAlwaysReconstructsFullView() {
    for (long seed = 0; seed < 50; seed++) {
      Random random = new Random(seed);
      List<String> reasons = reasons(POOLS);
      SiteView fullView = view(0, reasons);
      Sender sender = Sender.to(fullView);
      ViewDeltaCodec reader = new ViewDeltaCodec();
      PoolViewCache encoder = new PoolViewCache();
      PoolViewCache decoder = new PoolViewCache();
      int read = 0;
      for (int i = 1; i <= 300; i++) {
        if (random.nextInt(50) == 0) {
          reasons = reasons(random.nextBoolean() ? POOLS : random.nextInt(2 * POOLS));
        }
        for (int change = random.nextInt(4); change > 0 && !reasons.isEmpty(); change--) {
          reasons.set(random.nextInt(reasons.size()), "changed in " + random.nextInt(5));
        }
        fullView = encoder.encode(ViewCodec.decode(view(i, reasons)));
        assertEquals(ViewCodec.decode(view(i, reasons)), ViewCodec.decode(fullView));
        // Views are skipped while the transport is busy.
        sender.call.ready = random.nextInt(3) > 0;
        sender.send(fullView);
        List<SiteView> sent = sender.sent();
        for (; read < sent.size(); read++) {
          SiteView message = sent.get(read);
          var reconstructed = reader.reconstruct(decoder.decode(message), message.getPartial());
          if (read == sent.size() - 1 && message.getSequence() == i) {
            assertEquals(
                Optional.of(ViewCodec.decode(fullView)), reconstructed, "seed " + seed + ", " + i);
          }
        }
      }
      assertTrue(sender.sent().stream().anyMatch(SiteView::getPartial));
    }
  }

  @Test
  void sendsOnlyChangedPools() {
    List<String> reasons = reasons(1000);
    SiteView first = view(1, reasons);
    Sender sender = Sender.to(first);
    reasons.set(7, "something happened");
    sender.send(view(2, reasons));
    assertEquals(first, sender.sent().getFirst());
    SiteView delta = sender.sent().getLast();
    assertTrue(delta.getPartial());
    assertEquals(1, delta.getPoolsCount());
    assertEquals("s7.example.org", delta.getPools(0).getService());
    assertTrue(delta.getSerializedSize() * 100 < first.getSerializedSize());
  }

  @Test
  void sendsFullViewForFewPools() {
    Sender sender = Sender.to(view(1, reasons(ViewDeltaCodec.MIN_POOLS_FOR_DELTA - 1)));
    sender.send(view(2, reasons(ViewDeltaCodec.MIN_POOLS_FOR_DELTA - 1)));
    assertFalse(sender.sent().getLast().getPartial());
  }

  @Test
  void sendsFullViewPeriodically() {
    Sender sender = Sender.to(view(0, reasons(POOLS)));
    for (int i = 1; i <= 2 * ViewDeltaCodec.FULL_VIEW_EVERY; i++) {
      sender.send(view(i, reasons(POOLS)));
    }
    assertEquals(3, sender.sent().stream().filter(v -> !v.getPartial()).count());
  }

  @Test
  void ignoresDeltaWithoutBaseView() {
    ViewDeltaCodec reader = new ViewDeltaCodec();
    SiteView delta = view(2, reasons(1)).toBuilder().setPartial(true).build();
    assertEquals(Optional.empty(), reader.reconstruct(ViewCodec.decode(delta), true));
    SiteView fullView = view(1, reasons(POOLS));
    assertTrue(reader.reconstruct(ViewCodec.decode(fullView), false).isPresent());
    assertTrue(reader.reconstruct(ViewCodec.decode(delta), true).isPresent());
    reader.reset();
    assertEquals(Optional.empty(), reader.reconstruct(ViewCodec.decode(delta), true));
  }

  @Test
  void unknownPoolInvalidatesSubsequentDeltas() {
    ViewDeltaCodec reader = new ViewDeltaCodec();
    assertTrue(reader.reconstruct(ViewCodec.decode(view(1, reasons(POOLS))), false).isPresent());
    SiteView foreign =
        SiteView.newBuilder()
            .setSite("site1")
            .setPartial(true)
            .addPools(PoolView.newBuilder().setService("other.example.org"))
            .build();
    assertEquals(Optional.empty(), reader.reconstruct(ViewCodec.decode(foreign), true));
    SiteView delta = view(2, reasons(1)).toBuilder().setPartial(true).build();
    assertEquals(Optional.empty(), reader.reconstruct(ViewCodec.decode(delta), true));
  }
}
