package dev.mpp.cli.plan;

import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.client.Subcommand;
import dev.mpp.core.journal.JournalHead;
import dev.mpp.core.journal.JournalReport;
import dev.mpp.core.journal.Testimony;
import dev.mpp.node.api.JournalCodec;
import dev.mpp.node.api.control.NodeControl;
import dev.mpp.node.store.NodeStore;
import dev.mpp.node.store.StoreException;
import dev.mpp.node.wire.ViewCodec;
import dev.mpp.proto.v1.JournalFault;
import dev.mpp.proto.v1.VerifyJournalReply;
import dev.mpp.proto.v1.VerifyJournalRequest;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code mpp journal verify}: by the node that keeps it, or a file by this process. */
@Command(
    name = "verify",
    description = {
      "Checks that no journal entry was changed, taken out or cut off, and names the first one that"
          + " was.",
      "The asked node checks its own journal, also against what other sites heard of its end;"
          + " --file checks a file (mpp.db in a data-dir, or a copy) without a node and changes"
          + " nothing.",
    },
    footer = {
      "",
      "Every entry has a hash over itself and the hash before it; the head is the last one. Whoever"
          + " may write the file may also make a new chain: keep the head elsewhere now and then"
          + " (mpp status --json has every site's), and give it back with --head."
          + " docs/operate.md says how to verify without MPP.",
      "CHANGED: an entry does not fit. MISSING: a hole. TRUNCATED: the end is gone. ADDED: entries"
          + " that MPP did not write. REWRITTEN: whole in itself, but not the one that was seen"
          + " before.",
      "",
      "Examples:",
      "  mpp journal verify --file /var/lib/mpp/site1/mpp.db",
      "  mpp journal verify --head 1520:9f3a...",
      "",
      "Exit status: 0 whole, 1 not whole, or refused, 2 wrong usage, 3 no node can be reached.",
    })
public final class JournalVerifyCommand extends Subcommand.Showing {

  @Option(names = "--file", paramLabel = "FILE", description = "Check this file instead.")
  private @Nullable Path file;

  @Option(
      names = "--head",
      paramLabel = "SEQUENCE:HASH",
      description = "A head that was kept; may be given several times.")
  private List<String> heads = new ArrayList<>();

  @Override
  public Integer call() {
    List<JournalHead> known = heads.stream().map(JournalVerifyCommand::head).toList();
    VerifyJournalReply reply = file == null ? ask(known) : read(file, known);
    show(reply, () -> text(reply, known));
    return whole(reply) ? 0 : CliFailure.REFUSED;
  }

  private static JournalHead head(String text) {
    try {
      return JournalHead.parse(text);
    } catch (IllegalArgumentException e) {
      throw CliFailure.usage("--head " + e.getMessage());
    }
  }

  /** A long journal takes longer than an answer may. */
  private VerifyJournalReply ask(List<JournalHead> known) {
    VerifyJournalRequest.Builder request = VerifyJournalRequest.newBuilder();
    known.forEach(head -> request.addKnown(ViewCodec.encode(head)));
    return nodes()
        .on(stub -> stub.withDeadlineAfter(10, TimeUnit.MINUTES).verifyJournal(request.build()));
  }

  /** As a node would answer. */
  private static VerifyJournalReply read(Path file, List<JournalHead> known) {
    JournalReport report;
    try {
      report =
          NodeStore.verify(
              file, known.stream().map(head -> new Testimony("was kept elsewhere", head)).toList());
    } catch (StoreException e) {
      throw CliFailure.refused(String.valueOf(e.getMessage()));
    }
    return JournalCodec.encode(file.toString(), new NodeControl.Verified(report, List.of()));
  }

  private static boolean whole(VerifyJournalReply r) {
    return r.getFaultsCount() == 0;
  }

  private static String text(VerifyJournalReply r, List<JournalHead> known) {
    List<String> lines = new ArrayList<>();
    String verdict = whole(r) ? "whole" : "NOT whole";
    lines.add(
        "%s: the journal is %s, %d entries checked"
            .formatted(r.getSite(), verdict, r.getChecked()));
    for (JournalFault f : r.getFaultsList()) {
      String kind = f.getKind().name().replace("JOURNAL_FAULT_KIND_", "");
      lines.add("  " + kind + "  " + f.getText());
    }
    if (r.getMore() > 0) {
      lines.add("  and " + r.getMore() + " more");
    }
    lines.add("head " + ViewCodec.decode(r.getHead()));
    if (r.getBase() > 0) {
      lines.add("entries up to #" + r.getBase() + " were removed for their age");
    }
    known.stream()
        .filter(head -> head.sequence() < r.getBase())
        .map(head -> "NOT compared: " + head + ", as that entry was removed for its age")
        .forEach(lines::add);
    if (r.getSeenCount() > 0) {
      lines.add("compared with what other sites saw: " + String.join(", ", r.getSeenList()));
    }
    return String.join("\n", lines) + "\n";
  }
}
