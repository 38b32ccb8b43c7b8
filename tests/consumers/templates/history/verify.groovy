def reportOf = { test -> new File(basedir, "controller/target/surefire-reports/${test}.txt").text }

assert reportOf('ReplacementTest').contains('Tests run: 1, Failures: 0, Errors: 0, Skipped: 0')
assert reportOf('IdleReplacementTest').contains('does not fulfill condition for label "replaced"')
assert reportOf('CrashingReplacementTest') =~ /IllegalStateException: planted/

String hasty = reportOf('HastyReplacementTest')
assert hasty.contains('of PVC shop/data-db-')
String steps = (hasty =~ /(?s)failed after the following actions: \[(.*?)\]\s+final state/)[0][1]
assert steps.strip().readLines().size() <= 5
true
