package dev.mpp.core.readiness;

import dev.mpp.core.text.PlainText;

/**
 * A readiness finding: a problem on one server, or a difference from the ACTIVE server.
 *
 * @param name an upper-case identifier for scripts, such as {@code SQL_MODE} or {@code ACCOUNT}
 * @param description one sentence without a final period
 * @param remedy what an operator can do about it
 */
public record ReadinessFinding(Severity severity, String name, String description, String remedy) {
  /** Another server could not log in to replicate from this server. */
  public static final String REPLICATION = "REPLICATION";

  /** A replication channel would not verify the source's certificate as expected. */
  public static final String REPLICATION_TLS = "REPLICATION_TLS";

  /** MPP's procedures, tables or privileges are incomplete, so a promotion or fence may fail. */
  public static final String MPP_SCHEMA = "MPP_SCHEMA";

  /** The server refuses new connections from MPP. */
  public static final String MPP_LOGIN = "MPP_LOGIN";

  /** An application account can write on a fenced server. */
  public static final String READ_ONLY_BYPASS = "READ_ONLY_BYPASS";

  /** The server's release series is untested, and the configuration does not accept it. */
  public static final String SERVER_SERIES = "SERVER_SERIES";

  private static final int MAX_TEXT_LENGTH = 800;

  public ReadinessFinding {
    description = PlainText.truncate(description, MAX_TEXT_LENGTH);
    remedy = PlainText.truncate(remedy, MAX_TEXT_LENGTH);
  }

  /** Creates a finding that {@linkplain #isBlocking blocks}. */
  public static ReadinessFinding blocking(String name, String description, String remedy) {
    return new ReadinessFinding(Severity.BREAKS, name, description, remedy);
  }

  /** Creates the note for a check that could not run. It blocks nothing. */
  public static ReadinessFinding unchecked(String name, String description, String remedy) {
    return new ReadinessFinding(Severity.UNSEEN, name, description, remedy);
  }

  /** Whether the finding makes the service DEGRADED and blocks an unforced switchover. */
  public boolean isBlocking() {
    return severity == Severity.BREAKS;
  }

  /** The severity of a finding, highest first. Operators and scripts see these names. */
  public enum Severity {
    /** A promotion, replication after it, durability or the application would break. */
    BREAKS("BREAKS"),
    /** A failover would take longer or leave less capacity. */
    SLOWS("SLOWS"),
    /** The servers differ in a way that may matter to some applications. */
    DIFFERS("DIFFERS"),
    /** The check or comparison could not run. */
    UNSEEN("UNSEEN");

    private final String externalName;

    Severity(String externalName) {
      this.externalName = externalName;
    }

    /** Returns false if the finding only reports a check that could not run. */
    public boolean isActualFinding() {
      return this != UNSEEN;
    }

    /** Returns the stable name used in peer messages and the API. */
    public String externalName() {
      return externalName;
    }

    @Override
    public String toString() {
      return externalName();
    }
  }
}
