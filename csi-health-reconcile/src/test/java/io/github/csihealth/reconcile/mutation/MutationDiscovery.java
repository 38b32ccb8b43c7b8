package io.github.csihealth.reconcile.mutation;

import java.lang.reflect.Method;
import java.util.List;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;

/**
 * Skips the bodies of tests while PIT only lists them. PIT starts a JVM for each class that it
 * mutates, and its JUnit plugin lists the tests there by running them all once. They still run for
 * coverage and against each mutant. Only the PIT configuration in the POM enables this extension.
 */
public final class MutationDiscovery implements InvocationInterceptor {
  private static final List<String> CALLERS =
      List.of(
          "org.pitest.mutationtest.execute.MutationTestMinion",
          "org.pitest.junit5.JUnit5TestUnitFinder");

  @Override
  public void interceptBeforeEachMethod(
      Invocation<Void> setup, ReflectiveInvocationContext<Method> method, ExtensionContext context)
      throws Throwable {
    runUnlessListing(setup);
  }

  @Override
  public void interceptTestMethod(
      Invocation<Void> test, ReflectiveInvocationContext<Method> method, ExtensionContext context)
      throws Throwable {
    runUnlessListing(test);
  }

  @Override
  public void interceptTestTemplateMethod(
      Invocation<Void> test, ReflectiveInvocationContext<Method> method, ExtensionContext context)
      throws Throwable {
    runUnlessListing(test);
  }

  private static void runUnlessListing(Invocation<Void> invocation) throws Throwable {
    List<String> callers =
        StackWalker.getInstance()
            .walk(frames -> frames.map(StackWalker.StackFrame::getClassName).toList());
    if (callers.containsAll(CALLERS)) {
      invocation.skip();
    } else {
      invocation.proceed();
    }
  }
}
