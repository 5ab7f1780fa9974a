package dev.mpp.chaos.lab;

import dev.mpp.chaos.process.Repeated;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * Something that goes wrong, until it is mended. Whatever is cut, killed or frozen then is healed
 * by the deployment afterwards.
 *
 * @param what in a few words, with who is hit
 * @param severed sites that lost touch with a majority or with each other, whose catching-up is
 *     timed
 * @param before what has to come first, and harms nobody
 * @param make returns when it is done
 * @param mend what {@link Deployment#heal} does not know
 */
public record Injury(
    String what, List<Site> severed, Runnable before, Runnable make, Runnable mend) {
  private static final Runnable NOTHING = () -> {};

  public Injury(String what, Runnable make, Runnable mend) {
    this(what, List.of(), NOTHING, make, mend);
  }

  public Injury(String what, List<Site> severed, Runnable make) {
    this(what, severed, NOTHING, make, NOTHING);
  }

  public Injury(String what, Runnable make) {
    this(what, List.of(), make);
  }

  /**
   * One that lasts until it is mended.
   *
   * @param make returns what ends it
   */
  static Injury until(String what, Supplier<Runnable> make) {
    List<Runnable> ends = new ArrayList<>();
    return new Injury(what, () -> ends.add(make.get()), () -> ends.forEach(Runnable::run));
  }

  /** One that is done every so many milliseconds until it is mended. */
  public static Injury again(String what, int millis, Runnable step) {
    return until(what, () -> new Repeated("injury", Duration.ofMillis(millis), step)::close);
  }
}
