package io.github.csihealth.examples.monitor.base;

import picocli.CommandLine.IVersionProvider;

/** The version of the monitor, for {@code --version}, the log and metrics. */
public final class Version implements IVersionProvider {

  /** The version in the manifest of the jar. */
  public static String current() {
    String version = Version.class.getPackage().getImplementationVersion();
    return version == null ? "(not packaged)" : version;
  }

  @Override
  public String[] getVersion() {
    return new String[] {"health-monitor " + current()};
  }
}
