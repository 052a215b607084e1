package io.replog.config;

import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The place of a cluster's secondaries in Kubernetes, from which each pod has its host name. A data
 * directory stores such names. After a backup tool has copied it to another namespace, they still
 * lead to the original's pods, so a node dials them only through {@link #relocate}.
 *
 * @param service the headless Service
 */
public record Home(String statefulSet, String service, String namespace) {
  private static final Pattern POD =
      Pattern.compile("(?<=://)([^/:.]+)-(\\d+)\\.([^/:.]+)\\.([^/:.]+)\\.svc(?=$|[:/.])");

  /** Returns the home of the pod at a URL, null if the URL has no name of a StatefulSet's pod. */
  public static @Nullable Home of(String url) {
    Matcher pod = POD.matcher(url);
    return pod.find() ? new Home(pod.group(1), pod.group(3), pod.group(4)) : null;
  }

  /** Returns the URL of this home's pod with the same ordinal. Any other URL stays as it is. */
  public String relocate(String url) {
    return POD.matcher(url).replaceFirst(this::sameOrdinal);
  }

  /** Like {@link #relocate}, but changes nothing without a home, as outside of Kubernetes. */
  public static String relocateTo(@Nullable Home home, String url) {
    return home == null ? url : home.relocate(url);
  }

  private String sameOrdinal(MatchResult pod) {
    return "%s-%s.%s.%s.svc".formatted(statefulSet, pod.group(2), service, namespace);
  }

  /** Returns whether the other home has the same pods, under whichever Service. */
  public boolean hasSamePods(@Nullable Home other) {
    return other != null
        && statefulSet.equals(other.statefulSet)
        && namespace.equals(other.namespace);
  }
}
