// Follows docs/tutorial.md. Each Maven command ends a step, and the folder step-<n> gets the files
// that the reader has at that point, and the output that the page shows.
import io.github.csihealth.consumers.Sources

def sources = new Sources(root, basedir)
def invoker = new Properties()
new File(basedir, 'invoker.properties').withReader { invoker.load(it) }

// The line before the code of a file ends with the file's name.
def codeBlock = ~/(?ms)(?:`(?<file>[^`\n]+)`:\n\n)?^```(?<language>\w+)\n(?<code>.*?)^```$/
def files = [:]
int step = 0

def blocks = codeBlock.matcher(sources.read('docs/tutorial.md'))
while (blocks.find()) {
  String file = blocks.group('file')
  String language = blocks.group('language')
  String code = blocks.group('code')
  if (language in ['xml', 'java']) {
    assert file : "The tutorial does not say where to save:\n$code"
    // After a release, the page names that release, but this build has the next version.
    files[file] = code.replaceFirst(/(?<=<csi-health.version>)[^<]+/, sdkVersion)
  } else if (language == 'diff') {
    assert files[file] : "The tutorial does not say which file to change:\n$code"
    files[file] = applyDiff(files[file], code)
  } else if (language == 'sh' && code.startsWith('mvn ')) {
    step++
    assert code.trim() == 'mvn ' + invoker['invoker.goals']
    assert invoker['invoker.project.' + step] == 'step-' + step
    files.each { name, text -> sources.write("step-$step/$name", text) }
    sources.write("step-$step/.mvn/jvm.config", '-XX:TieredStopAtLevel=1') // Maven starts faster.
  } else if (language == 'text') {
    sources.write("step-$step/shown-output.txt", code)
  }
}

static String applyDiff(String text, String diff) {
  def linesExcept = { String sign -> diff.readLines().findAll { !it.startsWith(sign) }.collect { it.drop(1) + '\n' }.join() }
  String before = linesExcept('+')
  assert text.count(before) == 1 : "The file must have these lines exactly once:\n$before"
  text.replace(before, linesExcept('-'))
}
