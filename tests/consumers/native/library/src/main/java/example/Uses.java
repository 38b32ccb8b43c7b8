package example;

import java.util.Arrays;
import java.util.concurrent.Callable;

/** Prints the results of ordinary uses of the library. The first argument selects the topic. */
public class Uses {
  public static void main(String[] args) throws Exception {
    switch (args[0]) {
      case "json" -> JsonUses.print();
      case "messages" -> CsiUses.printMessages();
      case "device" -> CsiUses.printDevice(args[1]);
      case "poll" -> CsiUses.printPoll(args[1]);
      case "driver" -> DiskDriver.main(Arrays.copyOfRange(args, 1, args.length));
      default -> ClientUses.print(args[0], args[1]);
    }
    System.exit(0);
  }

  /** Goes on after a failure, because each build of the binary takes minutes. */
  static void show(String use, Callable<Object> call) {
    try {
      System.out.println(use + ": " + call.call());
    } catch (Throwable e) {
      System.out.println(use + " FAILED");
      e.printStackTrace(System.out);
    }
  }
}
