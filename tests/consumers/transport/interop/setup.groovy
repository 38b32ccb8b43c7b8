def gcc = ['gcc', '-shared', '-fPIC', '-o', 'small-buffers.so', 'src/test/c/small-buffers.c'].execute((List) null, basedir)
String errors = gcc.err.text
assert gcc.waitFor() == 0 : errors
true
