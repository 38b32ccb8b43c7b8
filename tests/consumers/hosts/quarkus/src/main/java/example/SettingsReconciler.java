package example;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.Ignore;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import java.util.concurrent.CountDownLatch;

/** Main registers it, because this extension cannot package a reconciler on this Quarkus. */
@Ignore
@ControllerConfiguration
public class SettingsReconciler implements Reconciler<ConfigMap> {
  static final CountDownLatch DONE = new CountDownLatch(1);

  @Override
  public UpdateControl<ConfigMap> reconcile(ConfigMap settings, Context<ConfigMap> context) {
    if (settings.getData().containsValue("new")) {
      context.getClient().resource(settings.edit().addToData("state", "done").build()).update();
      DONE.countDown();
    }
    return UpdateControl.noUpdate();
  }
}
