package io.github.csihealth.examples.monitor.cli;

import com.google.common.base.Ascii;
import com.google.common.base.Strings;
import com.google.common.collect.Iterables;
import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.Multimap;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

/** The program's flags and exit codes. */
final class CommandLineNames {
  private final Multimap<String, String> sections = LinkedHashMultimap.create();

  private CommandLineNames() {}

  /** Returns the lines that {@link ReleasedNamesTest} compares, by their heading. */
  static Multimap<String, String> collect() {
    var names = new CommandLineNames();
    names.addCommands();
    names.addExitCodes();
    return names.sections;
  }

  private void addCommands() {
    var main = new CommandLine(MainCommand.class);
    addFlags("health-monitor", main);
    main.getSubcommands().forEach((name, command) -> addFlags("health-monitor " + name, command));
  }

  private void addFlags(String command, CommandLine commandLine) {
    for (OptionSpec option : commandLine.getCommandSpec().options()) {
      for (String name : option.names()) {
        if (RunCommand.IGNORED.contains(name)) {
          sections.put(command + " ignores", name);
          continue;
        }
        for (String value : valueForms(option)) {
          String defaultValue = Strings.nullToEmpty(option.defaultValue());
          String variable = MainCommand.environmentVariableOf(option).orElse("");
          String line = "%-43s %-15s %s".formatted(name + value, defaultValue, variable);
          sections.put(command, line.strip());
        }
      }
    }
  }

  /** Returns what may follow the flag's name, such as {@code =json}. */
  private static Iterable<String> valueForms(OptionSpec option) {
    if (option.arity().max() == 0) {
      return List.of("");
    }
    if (option.arity().min() == 0) {
      return List.of("[=" + option.fallbackValue() + "]");
    }
    return option.completionCandidates() == null
        ? List.of("=<value>")
        : Iterables.transform(option.completionCandidates(), value -> "=" + value);
  }

  private void addExitCodes() {
    for (Code code : Code.values()) {
      String meaning = Ascii.toLowerCase(code.name()).replace('_', ' ');
      sections.put("Exit codes", String.format(Locale.ROOT, "%02d %s", code.number, meaning));
    }
  }
}
