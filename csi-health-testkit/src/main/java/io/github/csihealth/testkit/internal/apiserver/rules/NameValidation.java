package io.github.csihealth.testkit.internal.apiserver.rules;

import io.github.csihealth.testkit.internal.apiserver.base.ResourceType;
import java.util.Set;
import java.util.regex.Pattern;

/** Checks the syntax of Kubernetes names, label keys and label values. */
final class NameValidation {
  private static final Pattern SUBDOMAIN =
      Pattern.compile("[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*");
  private static final Pattern LABEL_VALUE =
      Pattern.compile("[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?");
  private static final int MAX_LABEL_LENGTH = 63;
  private static final int MAX_SUBDOMAIN_LENGTH = 253;

  /** The resources outside the RBAC group whose names need not be DNS subdomains. */
  private static final Set<String> PATH_SEGMENT_RESOURCES =
      Set.of(
          "apiservices.apiregistration.k8s.io",
          "certificatesigningrequests.certificates.k8s.io",
          "clustertrustbundles.certificates.k8s.io",
          "events",
          "ipaddresses.networking.k8s.io",
          "poddisruptionbudgets.policy");

  private NameValidation() {}

  /** Whether objects of this resource may have a name such as {@code system:node}. */
  static boolean allowsAnyPathSegment(ResourceType type) {
    return type.group().equals("rbac.authorization.k8s.io")
        || PATH_SEGMENT_RESOURCES.contains(type.fullName());
  }

  static boolean isPathSegment(String name) {
    return !name.equals(".") && !name.equals("..") && !name.contains("/") && !name.contains("%");
  }

  /** Whether a text is a DNS subdomain, as the names of most objects must be. */
  static boolean isSubdomain(String name) {
    return name.length() <= MAX_SUBDOMAIN_LENGTH && SUBDOMAIN.matcher(name).matches();
  }

  /** Whether a text may be the value of a label. */
  static boolean isLabelValue(String value) {
    return value.isEmpty()
        || (value.length() <= MAX_LABEL_LENGTH && LABEL_VALUE.matcher(value).matches());
  }

  /** Whether a text may be the key of a label or annotation, such as {@code example.com/name}. */
  static boolean isQualified(String key) {
    int slash = key.indexOf('/');
    String name = key.substring(slash + 1);
    return !name.isEmpty()
        && isLabelValue(name)
        && (slash < 0 || isSubdomain(key.substring(0, slash)));
  }
}
