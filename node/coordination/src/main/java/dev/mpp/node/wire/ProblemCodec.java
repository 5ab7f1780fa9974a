package dev.mpp.node.wire;

import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.MppCommand;
import dev.mpp.core.model.Problem;
import dev.mpp.core.model.Remedy;
import dev.mpp.proto.v1.CommandKind;
import dev.mpp.proto.v1.ProblemParts;
import dev.mpp.proto.v1.RemedyStep;
import java.util.List;
import java.util.Optional;

/**
 * Converts the parts of a problem. Each message also has the description and the remedy as plain
 * text, which is all that older nodes send and read.
 */
final class ProblemCodec {
  private static final WireEnum<MppCommand.Kind, CommandKind> KIND =
      new WireEnum<>(MppCommand.Kind.ANY_HOST, CommandKind.COMMAND_KIND_UNSPECIFIED);

  private ProblemCodec() {}

  /** Returns empty if the plain texts say everything, which keeps healthy views small. */
  static Optional<ProblemParts> encode(Problem problem) {
    List<RemedyStep> steps = encode(problem.remedy());
    return problem.details().isEmpty() && steps.isEmpty()
        ? Optional.empty()
        : Optional.of(
            ProblemParts.newBuilder().addAllClauses(problem.clauses()).addAllSteps(steps).build());
  }

  /** Returns no steps if the plain text says everything. */
  static List<RemedyStep> encode(Remedy remedy) {
    boolean isPlain = remedy.steps().size() == 1 && remedy.steps().getFirst().command().isEmpty();
    return isPlain ? List.of() : remedy.steps().stream().map(ProblemCodec::encode).toList();
  }

  private static RemedyStep encode(Remedy.Step step) {
    var builder = RemedyStep.newBuilder().setText(step.text());
    step.command()
        .ifPresent(
            command ->
                builder
                    .addAllCommand(command.words())
                    .setCommandKind(KIND.encode(command.kind()))
                    .setCommandSite(command.site()));
    return builder.build();
  }

  static Problem decode(FaultCode code, String description, String remedy, ProblemParts parts) {
    List<String> clauses =
        parts.getClausesCount() == 0 ? List.of(description) : parts.getClausesList();
    return new Problem(
        code,
        clauses.getFirst(),
        clauses.subList(1, clauses.size()),
        decode(remedy, parts.getStepsList()));
  }

  static Remedy decode(String text, List<RemedyStep> steps) {
    return steps.isEmpty()
        ? Remedy.of(text)
        : new Remedy(steps.stream().map(ProblemCodec::decode).toList());
  }

  private static Remedy.Step decode(RemedyStep step) {
    MppCommand.Kind kind = KIND.decode(step.getCommandKind());
    return new Remedy.Step(
        step.getText(),
        Optional.of(new MppCommand(kind, step.getCommandList(), step.getCommandSite()))
            .filter(command -> !command.words().isEmpty()));
  }
}
