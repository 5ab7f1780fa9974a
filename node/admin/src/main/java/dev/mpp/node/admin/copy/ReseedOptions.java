package dev.mpp.node.admin.copy;

import dev.mpp.core.Buildable;
import dev.mpp.core.model.ServerAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The choices and settings for one {@link Reseed}.
 *
 * @param donor empty to choose a healthy standby, or else the ACTIVE server
 * @param seedCommand MariaDB: the shell command of a {@link PhysicalCopy}
 * @param isSeedCommandDefault whether that command comes from {@code mpp.yml}, and therefore
 *     applies only where a physical copy is the right method
 * @param sameSite the servers at the recipient's site, which are the preferred donors
 * @param isStrict whether the service uses strict mode
 * @param requiresTls see {@link ServerReseeder#requireTls}
 * @param allowsEmptyMemoryTables see {@link CopyCompleteness}
 */
@Buildable
public record ReseedOptions(
    Optional<ServerAddress> donor,
    Optional<String> seedCommand,
    boolean isSeedCommandDefault,
    List<ServerAddress> sameSite,
    boolean isStrict,
    boolean requiresTls,
    boolean allowsEmptyMemoryTables,
    Duration copyTimeout,
    Duration restartTimeout)
    implements ReseedOptionsBuilder.With {

  CopyMethod copyMethod(boolean isMariaDb) {
    if (!isMariaDb) {
      return CopyMethod.CLONE;
    }
    return seedCommand.isPresent() ? CopyMethod.PHYSICAL : CopyMethod.LOGICAL;
  }
}
