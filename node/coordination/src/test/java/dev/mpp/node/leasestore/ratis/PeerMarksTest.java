package dev.mpp.node.leasestore.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.proto.v1.ProgressMark;
import dev.mpp.proto.v1.RaftPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PeerMarksTest {
  @TempDir Path directory;

  private static ProgressMark mark(long run, long logLength) {
    return ProgressMark.newBuilder()
        .setMemberId("site2")
        .setRunNumber(run)
        .setRunId(100 + run)
        .setPosition(RaftPosition.newBuilder().setTerm(1).setLogLength(logLength))
        .build();
  }

  @Test
  void keepsHighestMarkOfUncheckedRunAcrossManyRunsAndRestart() throws IOException {
    PeerMarks marks = PeerMarks.load(directory);
    marks.record(mark(1, 9), true);
    marks.record(mark(1, 3), true);
    for (int run = 2; run <= 10; run++) {
      marks.record(mark(run, 0), run % 2 == 0);
    }
    marks.save();
    assertEquals(
        List.of(mark(1, 9), mark(2, 0), mark(3, 0), mark(10, 0)), PeerMarks.load(directory).all());
  }

  @Test
  void dropsOnlyMarksThatVoterHasSeen() throws IOException {
    PeerMarks marks = PeerMarks.load(directory);
    List<ProgressMark> shown = List.of(mark(1, 5), mark(2, 5), mark(3, 5));
    shown.forEach(mark -> marks.record(mark, true));
    marks.record(mark(2, 6), false);
    marks.dropCheckedRuns(shown, mark(3, 5));
    marks.record(mark(1, 5), false);
    assertEquals(List.of(mark(2, 6), mark(3, 5)), marks.all());
  }

  @Test
  void ignoresDamagedFile() throws IOException {
    Files.write(directory.resolve(PeerMarks.FILE), new byte[100]);
    assertEquals(List.of(), PeerMarks.load(directory).all());
  }
}
