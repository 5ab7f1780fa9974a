package dev.mpp.chaos.lab;

/** The two kinds of process at a site: the database server and the MPP node. */
public enum ProcessKind {
  MYSQL,
  NODE;

  /** An action on a process. */
  public enum Action {
    /** SIGKILL. */
    KILL("killed"),
    /** Restarts a killed process. */
    START("started"),
    /** SIGSTOP. The process answers nothing, and its connections stay open. */
    FREEZE("frozen"),
    THAW("thawed");

    final String pastTense;

    Action(String pastTense) {
      this.pastTense = pastTense;
    }
  }

  @Override
  public String toString() {
    return this == MYSQL ? "mysqld" : "mpp node";
  }
}
