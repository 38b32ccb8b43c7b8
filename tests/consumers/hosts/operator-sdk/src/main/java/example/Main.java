package example;

import io.github.csihealth.runtime.Fabric8;
import io.javaoperatorsdk.operator.Operator;

public class Main {
  public static void main(String[] args) throws Exception {
    var operator = new Operator();
    operator.register(new SettingsReconciler());
    operator.start();
    SettingsReconciler.DONE.await();
    Storage.reportAndAwaitFailure(Fabric8.api(operator.getKubernetesClient()));
    operator.stop();
    System.exit(0); // The framework leaves a timer thread.
  }
}
