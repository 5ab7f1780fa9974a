package dev.mpp.core.journal;

import java.util.Optional;
import java.util.stream.Stream;

/** The type of event that a journal entry records. See docs/reference/events.md. */
public enum JournalKind {
  ADOPTION("adoption"),
  /** An assessment of the commits that a promoted server may lack. */
  AT_RISK("at-risk"),
  CERTIFICATE("certificate"),
  CLAIM("claim"),
  CONFIGURATION("configuration"),
  CONSISTENCY("consistency"),
  /** Later evidence shows that a failover may have lost acknowledged commits. */
  DATA_LOSS("data-loss"),
  DISK("disk"),
  DNS_PUSH("dns-push"),
  DNSSEC("dnssec"),
  DRILL("drill"),
  ERRANT("errant"),
  /** Summarizes an unplanned change of the ACTIVE site or server. */
  FAILOVER("failover"),
  /** The start or the end of a fault. */
  FAULT("fault"),
  FENCE("fence"),
  HOOK("hook"),
  IN_SYNC("in-sync"),
  INSTANCE("instance"),
  LEASE_STORE("lease-store"),
  MEMBER("member"),
  /** The ACTIVE site or server changed at an unknown time, while this node could not see it. */
  MISSED_ROLE_CHANGE("missed-role-change"),
  NOTIFY("notify"),
  OBSERVE("observe"),
  OPERATOR("operator"),
  OVERRIDE("override"),
  /** MPP starts or stops delaying commits because of {@code failover-budget}. */
  PACING("pacing"),
  PAIR("pair"),
  POLL("poll"),
  POOL("pool"),
  /** A server was passed over for promotion. */
  POSITION("position"),
  /** MPP revoked a privilege from an application account. */
  PRIVILEGE("privilege"),
  PROMOTION("promotion"),
  PUBLISH("publish"),
  /** A connection was rejected during authentication. */
  REJECTED("rejected"),
  REJOIN("rejoin"),
  RELEASE("release"),
  REPAIR("repair"),
  /** Counts faults or write outages that were too frequent for entries of their own. */
  REPEATED("repeated"),
  REPLICATION("replication"),
  RESTART("restart"),
  RETENTION("retention"),
  SAFETY_CHECK("safety-check"),
  SPLIT_BRAIN("split-brain"),
  /** A change of a server's state. */
  STATE("state"),
  STRICT("strict"),
  /** A step of a planned switchover. */
  SWITCHOVER("switchover"),
  /** Summarizes a planned change of the ACTIVE site or server. */
  SWITCHOVER_COMPLETED("switchover-completed"),
  TIMING("timing"),
  TRAFFIC("traffic"),
  /** A single site's server stays writable while its node is down (R14). */
  UNATTENDED_WRITES("unattended-writes"),
  /** Summarizes an outage after which the same server is writable again. */
  WRITE_OUTAGE("write-outage");

  private final String storedName;

  JournalKind(String storedName) {
    this.storedName = storedName;
  }

  /** Returns the name used on disk, in the API and by {@code mpp journal --kind}. */
  public String storedName() {
    return storedName;
  }

  /** Returns the kind with this {@link #storedName}, or empty for a kind from another version. */
  public static Optional<JournalKind> ofStoredName(String name) {
    return Stream.of(values()).filter(kind -> kind.storedName.equals(name)).findFirst();
  }
}
