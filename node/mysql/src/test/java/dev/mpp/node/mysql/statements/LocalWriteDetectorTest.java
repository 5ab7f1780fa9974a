package dev.mpp.node.mysql.statements;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.node.mysql.statements.LocalWriteDetector.LocalWrites;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LocalWriteDetectorTest {
  private final LocalWriteDetector detector = new LocalWriteDetector();

  @ParameterizedTest
  @ValueSource(strings = {"0-1-22", ""})
  void revertOrReseedIsNotALocalWrite(String remainingGtid) {
    assertEquals(Optional.empty(), poll("0-1-27"));
    assertEquals(Optional.empty(), poll(remainingGtid));
    assertEquals(Optional.of(new LocalWrites(remainingGtid, "0-1-23", "log.1", 4)), poll("0-1-23"));
  }

  private Optional<LocalWrites> poll(String ownGtid) {
    detector.onPoll(Map.of("own", ownGtid), Map.of("File", "log.1", "Position", "4"), false);
    return detector.detected();
  }
}
