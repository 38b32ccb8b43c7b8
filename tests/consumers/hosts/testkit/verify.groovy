// Java warns about the first class that calls sun.misc.Unsafe. Only Maven's own Guice may be that class.
def callers = new File(basedir, 'build.log').readLines().findAll { it =~ /sun\.misc\.Unsafe::\w+ has been called by (?!com\.google\.inject)/ }
assert callers.isEmpty()
true
