package dev.mpp.cli.init;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mpp.core.check.Finding;
import dev.mpp.core.model.CommandContext;
import dev.mpp.node.wire.ViewCodec;

/** Writes findings in the JSON form of the API, so that all commands report them alike. */
public final class FindingJson {
  private FindingJson() {}

  /**
   * Adds the fields of the protobuf message {@code Finding} to the object, and returns the object.
   */
  public static ObjectNode write(Finding finding, ObjectNode object) {
    var message = ViewCodec.encode(finding, CommandContext.NONE);
    return object
        .put("check", message.getCheck())
        .put("result", message.getResult().name())
        .put("severity", message.getSeverity().name())
        .put("description", message.getDescription())
        .put("remedy", message.getRemedy());
  }
}
