def reportOf = { test -> new File(basedir, "controller/target/surefire-reports/${test}.txt").text }

assert reportOf('ReplacementTest').contains('Tests run: 1, Failures: 0, Errors: 0, Skipped: 0')
assert reportOf('IdleReplacementTest').contains('does not fulfill condition for label "replaced"')
assert reportOf('CrashingReplacementTest') =~ /IllegalStateException: planted/

assert reportOf('HastyReplacementTest').contains('of PVC shop/data-db-')
String log = new File(basedir, 'build.log').text
String steps = (log =~ /(?s)Shrunk Sample \(\d+ steps\)\s+-+\s+arg0:(.*?)Original Sample/)[0][1]
assert steps.split(', ').size() <= 5
true
