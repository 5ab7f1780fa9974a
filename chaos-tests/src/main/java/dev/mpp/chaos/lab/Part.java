package dev.mpp.chaos.lab;

/** Which of the two programs of a site. */
public enum Part {
  MYSQL,
  NODE;

  /** What is done to one of them. */
  public enum Order {
    /** SIGKILL. */
    KILL("killed"),
    /** After a kill. */
    START("started"),
    /** It answers nothing, and its connections stay open. */
    FREEZE("frozen"),
    THAW("thawed");

    final String done;

    Order(String done) {
      this.done = done;
    }
  }

  @Override
  public String toString() {
    return this == MYSQL ? "mysqld" : "mpp node";
  }
}
