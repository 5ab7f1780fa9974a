package dev.mpp.core.model;

import java.util.AbstractList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * An immutable list in which what belongs to a service is found without a search: readers ask for
 * each of a thousand services in turn. Equal to any list with the same elements.
 */
public final class ByService<T> extends AbstractList<T> {
  private final List<T> all;
  private final Map<ServiceName, T> index;

  public ByService(List<T> all, Function<T, ServiceName> service) {
    this.all = List.copyOf(all);
    index = HashMap.newHashMap(all.size());
    all.forEach(one -> index.putIfAbsent(service.apply(one), one));
  }

  /** The first one of that service. */
  public Optional<T> of(ServiceName service) {
    return Optional.ofNullable(index.get(service));
  }

  @Override
  public T get(int place) {
    return all.get(place);
  }

  @Override
  public int size() {
    return all.size();
  }
}
