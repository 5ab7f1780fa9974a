package dev.mpp.node.leasestore;

import dev.mpp.core.model.SiteId;
import java.security.SecureRandom;
import java.util.HexFormat;
import org.apache.ratis.protocol.RaftPeerId;

/**
 * Creates and parses Raft member IDs. A site's first storage uses the site name. A replacement uses
 * {@code name~xxxxxxxx}, so that its votes are never confused with those of the lost storage (A2).
 * A site's second instance uses {@code name.instance}, which never changes because it does not
 * vote.
 */
public final class RaftMemberIds {
  private static final char REPLACEMENT_SEPARATOR = '~';
  private static final char INSTANCE_SEPARATOR = '.';

  private RaftMemberIds() {}

  /** Returns the ID of a non-voter or of a site's first storage. */
  public static RaftPeerId initialId(LeaseStoreMember member) {
    return RaftPeerId.valueOf(member.id());
  }

  /** Returns whether the Raft member ID denotes a voter, which has no instance suffix. */
  public static boolean isVoter(String id) {
    return id.indexOf(INSTANCE_SEPARATOR) < 0;
  }

  /** Returns a new random ID for a replacement storage. */
  static RaftPeerId newReplacementId(SiteId site) {
    String suffix = HexFormat.of().toHexDigits(new SecureRandom().nextInt());
    return RaftPeerId.valueOf(site.name() + REPLACEMENT_SEPARATOR + suffix);
  }

  public static SiteId siteOf(RaftPeerId id) {
    return new SiteId(siteNameOf(id.toString()));
  }

  /** Returns the site part of an ID, which may be unvalidated input. */
  public static String siteNameOf(String id) {
    int end = id.replace(INSTANCE_SEPARATOR, REPLACEMENT_SEPARATOR).indexOf(REPLACEMENT_SEPARATOR);
    return end < 0 ? id : id.substring(0, end);
  }
}
