// Each step must print what docs/tutorial.md shows. There, "..." stands for any text.
def logs = new File(basedir, 'build.log').text.split(/Scanning for projects/).drop(1)
assert logs.size() == basedir.list().count { it.startsWith('step-') }

// The log level of Maven's verdict depends on its version.
def withoutLevelOfVerdict = { String text -> text.replaceAll(/\[[A-Z]+\] BUILD /, 'BUILD ') }

logs.collect(withoutLevelOfVerdict).eachWithIndex { log, index ->
  int step = index + 1
  int position = 0
  String shown = withoutLevelOfVerdict(new File(basedir, "step-$step/shown-output.txt").text)
  for (String part : shown.split(/\.\.\.\n?/)) {
    position = log.indexOf(part, position)
    assert position >= 0 : "Step $step of docs/tutorial.md shows output that Maven did not print:\n$part"
    position += part.length()
  }
}
true
