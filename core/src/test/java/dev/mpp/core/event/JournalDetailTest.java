package dev.mpp.core.event;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.model.OperatorResult;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class JournalDetailTest {
  @Test
  void summarizesCommandWhoseReasonResemblesARefusal() {
    var command =
        JournalDetail.Command.of(
            "pause", "disk — ERROR: 28", List.of(OperatorResult.done("paused")));
    assertEquals(Optional.of("pause: disk — ERROR: 28"), command.summarize("OK: paused"));
    assertEquals("disk — ERROR: 28 — OK: paused", command.describe("OK: paused"));
  }

  @Test
  void marksRefusalWhateverTheOutputSays() {
    var results = List.of(OperatorResult.done("first"), OperatorResult.refused("second"));
    var command = JournalDetail.Command.of("recover", "", results);
    assertEquals(Optional.of("recover (refused)"), command.summarize("any — words"));
    assertEquals("any — words", command.describe("any — words"));
  }
}
